package io.metastore.server.internal.features.backup.store;

import io.metastore.internal.tls.DefaultCas;
import io.metastore.server.config.S3Config;
import io.metastore.server.internal.features.library.LibraryLoader;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Loads the S3 package and the AWS SDK on first use. */
final class S3Loader {
    private static final String PACKAGE = "io.metastore.server.internal.features.backup.s3.";
    private static final List<String> SDK = List.of(
            "software/amazon/awssdk/services/s3/S3Client.class",
            "software/amazon/awssdk/http/apache5/Apache5HttpClient.class");

    private S3Loader() {}

    static BackupStorage open(S3Config config, Duration retryTime) throws IOException {
        ClassLoader loader = LibraryLoader.find("s3", PACKAGE, SDK);
        if (loader == null) {
            throw new IOException(
                    "s3:// needs software.amazon.awssdk:s3 and apache5-client on the class path or in lib/s3");
        }
        DefaultCas.shareWithLibraries();
        try {
            return Class.forName(PACKAGE + "S3Storage", true, loader)
                    .asSubclass(BackupStorage.class)
                    .getConstructor(S3Config.class, Duration.class)
                    .newInstance(config, retryTime);
        } catch (ReflectiveOperationException | LinkageError failure) {
            throw new IOException("cannot load the AWS SDK: " + failure, failure);
        }
    }
}
