package io.metastore.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SecurityFlagsTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "CERT | --cert-file has no effect",
                "--auto-tls | --auto-tls has no effect",
                "CERT --trusted-ca-file=ca --client-cert-auth | --client-cert-auth has no effect",
                "HTTPS CERT --client-cert-auth | --client-cert-auth requires --trusted-ca-file",
                "HTTPS CERT --client-crl-file=crl | --client-crl-file requires --trusted-ca-file",
                "HTTPS CERT --client-cert-allowed-cn=a | --client-cert-allowed-cn requires --trusted-ca-file",
                "HTTPS --auto-tls --client-cert-allowed-hostname=a | --client-cert-allowed-hostname requires --trusted-ca-file",
                "PEER --peer-client-cert-auth | --peer-client-cert-auth requires --peer-trusted-ca-file",
                "PEER --peer-crl-file=crl | --peer-crl-file requires --peer-trusted-ca-file",
                "PEER --peer-cert-allowed-cn=a | --peer-cert-allowed-cn requires --peer-trusted-ca-file",
                "--peer-client-cert-auth --peer-trusted-ca-file=ca | --peer-client-cert-auth requires --peer-cert-file",
                "--peer-auto-tls --peer-client-cert-auth | --peer-client-cert-auth has no effect with --peer-auto-tls",
                "--peer-auto-tls --peer-trusted-ca-file=ca | --peer-trusted-ca-file has no effect with --peer-auto-tls",
                "--bcrypt-cost=32 | --bcrypt-cost",
            })
    void flagThatCannotTakeEffectStopsTheStart(String flags, String reason) {
        assertThatThrownBy(() -> config(flags))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(reason);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--client-cert-auth=false --peer-client-cert-auth=false --auto-tls=false --trusted-ca-file= --bcrypt-cost=0",
                "--listen-client-urls=http://127.0.0.1:1,https://127.0.0.1:2 --advertise-client-urls=https://a:2 CERT --trusted-ca-file=ca --client-cert-auth",
                "--listen-metrics-urls=https://127.0.0.1:1 CERT",
                "--standby-of=https://127.0.0.1:1 --client-crl-file=crl",
                "PEER --peer-trusted-ca-file=ca --peer-client-cert-auth",
                "PEER --peer-auto-tls --peer-trusted-ca-file=ca --peer-client-cert-auth",
                "--peer-auto-tls --peer-client-cert-auth=false",
            })
    void flagsThatTakeEffectOrAreOffAreAccepted(String flags) {
        assertThatCode(() -> config(flags)).doesNotThrowAnyException();
    }

    @Test
    void securityFlagThatAConfigurationFileWouldOverrideStopsTheStart(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("etcd.yml"), "name: a\nbcrypt-cost: 12\n");
        Arguments arguments = Arguments.parse(List.of("--config-file=" + file));

        assertThatThrownBy(() -> Options.of(arguments, Map.of("ETCD_CLIENT_CERT_AUTH", "true")))
                .hasMessageContaining("ETCD_CLIENT_CERT_AUTH is ignored because a configuration file is used");
        Map<String, String> harmless = Map.of(
                "ETCD_CLIENT_CERT_AUTH",
                "0",
                "ETCD_NAME",
                "b",
                "ETCD_BCRYPT_COST",
                "11",
                "ETCD_AUTH_TOKEN",
                "jwt,priv-key=k");
        assertThat(Options.of(arguments, harmless).warnings()).hasSize(3);
    }

    private static ServerConfig config(String flags) throws Exception {
        String expanded = flags.replace(
                        "HTTPS", "--listen-client-urls=https://127.0.0.1:1 --advertise-client-urls=https://a:1")
                .replace("CERT", "--cert-file=c --key-file=k")
                .replace("PEER", "--peer-cert-file=c --peer-key-file=k");
        return ServerConfig.from(Options.of(Arguments.parse(List.of(expanded.split(" "))), Map.of()));
    }
}
