package io.metastore.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackupConfigTest {
    @Test
    void readsFlagsEnvironmentAndYaml(@TempDir Path directory) throws Exception {
        BackupConfig expected = new BackupConfig(
                Path.of("b"), Duration.ofSeconds(5), Duration.ofHours(6), Duration.ofHours(72), Optional.empty());
        Path yaml = Files.writeString(directory.resolve("c.yaml"), "backup-dir: b\nbackup-retention: 72h\n");

        assertThat(parse(Map.of())).isEmpty();
        assertThat(parse(Map.of(), "--backup-dir=b", "--backup-retention=72h")).contains(expected);
        assertThat(parse(Map.of("ETCD_BACKUP_DIR", "b", "ETCD_BACKUP_RETENTION", "72h")))
                .contains(expected);
        assertThat(parse(Map.of(), "--config-file=" + yaml)).contains(expected);
    }

    @ParameterizedTest
    @CsvSource({"--backup-retention,0", "--backup-interval,1ms", "--backup-snapshot-interval,-1h"})
    void rejectsInvalidValues(String flag, String value) {
        assertThatThrownBy(() -> parse(Map.of(), flag + "=" + value)).hasMessageContainingAll(flag.substring(2), value);
    }

    @ParameterizedTest
    @CsvSource({
        "s3://b,''",
        "s3://b/,''",
        "s3://b/a b/c/,a b/c",
        "S3://b/P,P",
        "s3://b/etcd//prod,etcd/prod",
        "s3://b/./dot/.,dot"
    })
    void readsS3Urls(String url, String key) throws Exception {
        assertThat(parse(Map.of("ETCD_BACKUP_S3_SSE_KMS_KEY_ID", "k"), "--backup-dir=" + url)
                        .orElseThrow()
                        .s3())
                .contains(new S3Config("b", key, "", "", "auto", "", "aws:kms", "k"));
    }

    @ParameterizedTest
    @CsvSource({
        "--backup-dir=gs://b,s3://bucket/prefix",
        "--backup-dir=gs://b,with \"gs://\"",
        "--backup-dir=s3:/b/p,with \"s3:/\"",
        "--backup-dir=s3:b/p,with \"s3:\"",
        "--backup-dir=s3//b,with \"s3//\"",
        "--backup-dir=https://id:hunter2@127.0.0.1/b,--backup-s3-endpoint",
        "--backup-dir=s3://b/a/../c,must not contain",
        "--backup-dir=s3://id:hunter2@b,without credentials",
        "--backup-dir=s3://b/p?key=hunter2,query",
        "--backup-s3-endpoint=https://id:hunter2@127.0.0.1,without credentials",
        "--backup-s3-endpoint=127.0.0.1:9000,https://host",
        "--backup-s3-sse=yes,AES256",
        "--backup-s3-addressing=dns,virtual"
    })
    void rejectsInvalidS3SettingsWithoutRepeatingSecrets(String flag, String message) {
        assertThatThrownBy(() -> parse(Map.of(), "--backup-dir=s3://b", flag))
                .hasMessageContaining(message)
                .hasMessageNotContaining("hunter2");
    }

    @ParameterizedTest
    @CsvSource({"s3/prod", "./s3:/prod", "backups//prod", "C:/backups", "/mnt/10:30"})
    void keepsPathsThatResembleUrls(String path) throws Exception {
        assertThat(parse(Map.of(), "--backup-dir=" + path).orElseThrow().directory())
                .isEqualTo(Path.of(path));
    }

    private static Optional<BackupConfig> parse(Map<String, String> environment, String... line) throws Exception {
        return ServerConfig.from(Options.of(Arguments.parse(List.of(line)), environment))
                .backup();
    }
}
