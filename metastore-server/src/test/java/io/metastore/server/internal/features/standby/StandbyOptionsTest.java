package io.metastore.server.internal.features.standby;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.features.standby.command.StandbyCommand;
import io.metastore.server.process.FreePorts;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class StandbyOptionsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        STANDBY_OF | http://root:hunter2,x@host:2379 | must not contain credentials
        STANDBY_OF | http:/host:2379 | expected an endpoint
        STANDBY_CACERT | ca.pem | is not https
        STANDBY_SERVER_URI | spiffe://example.org/etcd | is not https
        STANDBY_SERVER_URI | spiffe://example.org | expected a URI
        STANDBY_SERVER_URI | , | expected a URI
        STANDBY_KEY | key.pem | --standby-cert and --standby-key
        STANDBY_USER | root | --standby-user and --standby-password-file
        STANDBY_VERIFY_INTERVAL | 0 | at least 100ms
        """)
    void rejectsInvalidFlags(Flag flag, String value, String message) {
        assertThatThrownBy(MetaStoreServer.builder()
                        .option(Flag.STANDBY_OF, "http://host:2379")
                        .option(flag, value)::build)
                .hasMessageContaining(message)
                .hasMessageNotContaining("hunter2");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"--fence=maybe", "--bump-revision=5", "--force --bump-revision=-1", "--timeout=soon", "-w yaml"})
    void rejectsInvalidPromotionsBeforeConnecting(String options) {
        PrintStream out = new PrintStream(OutputStream.nullOutputStream(), true, UTF_8);
        String line = "promote --endpoints=127.0.0.1:" + FreePorts.next() + " " + options;

        assertThat(StandbyCommand.run(List.of(line.split(" ")), out, out)).isEqualTo(128);
    }
}
