package io.metastore.embedded.hosts;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.StartupException;
import io.metastore.embedded.testing.TestCluster;
import io.metastore.embedded.testing.TestMember;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.Set;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** An application for {@code ShadedJarIT}. It uses the features that load classes, resources or native code by name. */
public final class ShadedJarHost {
    private ShadedJarHost() {}

    public static void main(String[] args) throws Exception {
        Set<String> properties = System.getProperties().stringPropertyNames();
        try (TestCluster cluster = TestCluster.builder()
                .members(3)
                .tls(true)
                .auth(true)
                .flags("--snapshot-count=10")
                .start()) {
            TestMember lagging = cluster.followers().get(0);
            lagging.kill();
            for (int i = 0; i < 200; i++) {
                cluster.client().put("k" + i, "v");
            }
            lagging.restart();
            lagging.restart();
            System.out.println("keys: " + lagging.client().scan("k").count());
            System.out.println("metrics: " + metrics(cluster).contains("etcd_server_has_leader 1"));
        }
        try (MetaStore store = MetaStore.inMemory()
                .listen(URI.create("http://127.0.0.1:0"))
                // Without OpenTelemetry on the class path, the member serves and does not trace.
                .flags("--enable-console", "--enable-distributed-tracing", "--distributed-tracing-address=127.0.0.1:0")
                .start()) {
            store.client().lock("lock").close();
            useConsole(store.clientEndpoints().get(0));
        }
        System.out.println("builder methods: " + MetaStore.Builder.class.getDeclaredMethods().length);
        try {
            MetaStore.onDisk(Path.of("data")).start().close();
        } catch (StartupException noRocksDb) {
            System.out.println(noRocksDb.getMessage());
        }
        // The JDK sets user.timezone on first use.
        System.out.println("new properties: "
                + System.getProperties().stringPropertyNames().stream()
                        .filter(name -> !properties.contains(name) && !name.equals("user.timezone"))
                        .toList());
    }

    private static void useConsole(URI endpoint) throws Exception {
        System.out.println("console page: "
                + body(endpoint.resolve("/console/").toURL().openConnection()).contains("app.js"));
        URLConnection query = endpoint.resolve("/console/api/overview").toURL().openConnection();
        query.setRequestProperty("X-MetaStore-Console", "1");
        query.setDoOutput(true);
        query.getOutputStream().write("{}".getBytes(UTF_8));
        System.out.println("console query: " + body(query).contains("\"lag\":"));
    }

    private static String metrics(TestCluster cluster) throws Exception {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null);
        try (InputStream pem = Files.newInputStream(cluster.certificate())) {
            trusted.setCertificateEntry(
                    "cluster", CertificateFactory.getInstance("X.509").generateCertificate(pem));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(trusted);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, trust.getTrustManagers(), null);
        HttpsURLConnection connection = (HttpsURLConnection)
                cluster.leader().clientEndpoint().resolve("/metrics").toURL().openConnection();
        connection.setSSLSocketFactory(tls.getSocketFactory());
        return body(connection);
    }

    private static String body(URLConnection connection) throws Exception {
        try (InputStream body = connection.getInputStream()) {
            return new String(body.readAllBytes(), UTF_8);
        }
    }
}
