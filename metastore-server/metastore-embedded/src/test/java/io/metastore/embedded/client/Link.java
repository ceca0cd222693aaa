package io.metastore.embedded.client;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.internal.setup.TempDirectory;
import io.metastore.embedded.testing.Ports;
import io.metastore.server.process.TcpProxy;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** The path between the client under test and its member. {@code -Dclient.link=NAME} selects one. */
enum Link {
    DIRECT,
    NGINX,
    GRPC_PROXY,
    RTT_100MS,
    LINK_2MBIT;

    /** Only the file locations differ from the defaults. */
    private static final String NGINX_CONFIG = """
            daemon off;
            master_process off;
            pid nginx.pid;
            events {}
            http {
                access_log off;
                client_body_temp_path temp;
                proxy_temp_path temp;
                fastcgi_temp_path temp;
                uwsgi_temp_path temp;
                scgi_temp_path temp;
                server {
                    listen FRONT http2;
                    location / { grpc_pass grpc://MEMBER; }
                }
            }
            """;

    static Link selected() {
        return valueOf(System.getProperty("client.link", DIRECT.name()));
    }

    /** Skips the test if the link's program is not installed. */
    Backend inFrontOf(Backend member) throws Exception {
        if (this == DIRECT) {
            return member;
        }
        Deque<AutoCloseable> resources = new ArrayDeque<>();
        resources.push(member::close);
        try {
            RemoteClient client = MetaStore.connect(open(member.endpoint(), resources));
            resources.push(client);
            client.get("ready");
            return new Linked(member, client, resources);
        } catch (Exception failure) {
            new Linked(member, member.client(), resources).close();
            throw failure;
        }
    }

    private String open(URI member, Deque<AutoCloseable> resources) throws IOException {
        if (this == RTT_100MS || this == LINK_2MBIT) {
            TcpProxy relay = this == RTT_100MS
                    ? new TcpProxy(member, Duration.ofMillis(50), 0)
                    : new TcpProxy(member, Duration.ZERO, 250_000);
            resources.push(relay);
            return relay.endpoint();
        }
        TempDirectory directory = TempDirectory.create();
        resources.push(directory);
        String front = Ports.freeUrl().getAuthority();
        Process proxy = new ProcessBuilder(command(front, member.getAuthority(), directory.path()))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        resources.push(() -> proxy.destroyForcibly().waitFor());
        return front;
    }

    private List<String> command(String front, String member, Path directory) throws IOException {
        Path program = this == NGINX
                ? Path.of("/usr/sbin/nginx")
                : Path.of(System.getenv().getOrDefault("METASTORE_ETCD_BIN", ""), "etcd");
        assumeTrue(Files.isExecutable(program), program + " is not installed");
        if (this == GRPC_PROXY) {
            return List.of(
                    program.toString(),
                    "grpc-proxy",
                    "start",
                    "--endpoints=" + member,
                    "--listen-addr=" + front,
                    "--advertise-client-url=" + front,
                    "--data-dir=" + directory);
        }
        Files.writeString(
                directory.resolve("nginx.conf"),
                NGINX_CONFIG.replace("FRONT", front).replace("MEMBER", member));
        return List.of(program.toString(), "-p", directory + "/", "-c", "nginx.conf", "-e", "stderr");
    }

    private record Linked(Backend member, MetaStoreClient client, Deque<AutoCloseable> resources) implements Backend {
        @Override
        public MetaStoreClient direct() {
            return member.client();
        }

        @Override
        public URI endpoint() {
            return member.endpoint();
        }

        @Override
        public boolean isEtcd() {
            return member.isEtcd();
        }

        /** The read waits for the link. A write into a broken one would have an unknown outcome. */
        @Override
        public void restart() throws Exception {
            member.restart();
            client.withCredentials("root", "open-sesame").get("ready");
        }

        @Override
        public void close() throws Exception {
            for (AutoCloseable resource : resources) {
                resource.close();
            }
        }
    }
}
