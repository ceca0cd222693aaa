package io.metastore.server.internal.features.backup.s3;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.server.config.S3Config;
import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(30)
class S3SettingsTest {

    @ParameterizedTest
    @CsvSource({"'',false,true", "true,false,false", "TRUE,false,false", "'',true,false", "false,true,true"})
    void variableOrElseProfileTurnsConfiguredEndpointsOff(String variable, boolean profile, boolean used) {
        S3Settings settings = settings("", variable, profile);

        assertThat(settings.s3Endpoint().isPresent()).isEqualTo(used);
        assertThat(settings.endpoint("Sts").isPresent()).isEqualTo(used);
    }

    @Test
    void endpointFlagIsNeverIgnored() {
        assertThat(settings("http://127.0.0.1:3", "true", true).s3Endpoint())
                .contains(URI.create("http://127.0.0.1:3"));
    }

    private static S3Settings settings(String flag, String ignoreVariable, boolean ignoreInProfile) {
        return new S3Settings(
                new S3Config("bucket", "p", flag, "us-east-1", "auto", "", "", ""),
                Map.of(
                        "AWS_ENDPOINT_URL_S3",
                        "http://127.0.0.1:1",
                        "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
                        ignoreVariable),
                "",
                "[default]\nendpoint_url = http://127.0.0.1:2\nignore_configured_endpoint_urls = " + ignoreInProfile,
                ByteString.EMPTY);
    }
}
