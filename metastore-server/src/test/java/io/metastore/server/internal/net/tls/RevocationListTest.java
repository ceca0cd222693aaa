package io.metastore.server.internal.net.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.internal.tls.ChainVerifier.Usage;
import io.metastore.internal.tls.Pem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RevocationListTest {
    @TempDir
    Path directory;

    @Test
    void listSparesAnotherCaWithTheSameNameAndSerialNumbers() throws Exception {
        TestCa old = new TestCa(Files.createDirectory(directory.resolve("old")), "ca");
        TestCa next = new TestCa(directory, "ca");
        TestCa.Issued revoked = old.issue("a");
        TestCa.Issued innocent = next.issue("b");
        old.revoke(directory.resolve("list"), revoked);

        assertThatThrownBy(() -> check(revoked, old, next)).hasMessageContaining("revoked");
        assertThatCode(() -> check(innocent, old, next)).doesNotThrowAnyException();
    }

    @Test
    void listAppliesToItsSignerUnderAnotherName() throws Exception {
        TestCa ca = new TestCa(directory, "ca");
        TestCa.Issued revoked = ca.issue("a");
        ca.revokeAs("CN=rewritten", directory.resolve("list"), revoked);

        assertThatThrownBy(() -> check(revoked, ca, ca)).hasMessageContaining("revoked");
    }

    private void check(TestCa.Issued client, TestCa first, TestCa second) throws Exception {
        byte[] cas =
                (Files.readString(first.certificate()) + Files.readString(second.certificate())).getBytes(US_ASCII);
        new RevocationList(directory.resolve("list"), Usage.CLIENT, false)
                .check(Pem.certificates(Files.readAllBytes(client.certificate())), List.of(Pem.certificates(cas)));
    }
}
