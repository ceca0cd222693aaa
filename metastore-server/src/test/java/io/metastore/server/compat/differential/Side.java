package io.metastore.server.compat.differential;

import io.grpc.ManagedChannel;
import io.metastore.api.rpc.StatusResponse;
import io.metastore.server.compat.StorageVersions;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.TestClient;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.function.Function;

/** One of the two servers under comparison: its process and its channel. */
final class Side implements AutoCloseable {

    private static final Duration HTTP_BOUND = Duration.ofSeconds(30);

    private final String name;
    private final ProcessMember member;
    private final Function<ProcessMember, ManagedChannel> dialer;
    private final HttpClient http = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(HTTP_BOUND)
            .build();
    private ManagedChannel channel;
    private Identity identity;

    /** The dialer may insert a proxy in front of the process. */
    Side(String name, ProcessMember member, Function<ProcessMember, ManagedChannel> dialer) {
        StorageVersions.awaitCurrent(member);
        this.name = name;
        this.member = member;
        this.dialer = dialer;
        this.channel = dialer.apply(member);
        this.identity = identify();
    }

    String name() {
        return name;
    }

    ManagedChannel channel() {
        return channel;
    }

    Identity identity() {
        return identity;
    }

    /** Kills or gracefully stops the process, and restarts it on the same data. */
    void restart(boolean forcibly) {
        channel.shutdownNow();
        if (forcibly) {
            member.kill();
        } else {
            member.stop();
        }
        member.start();
        channel = dialer.apply(member);
        Identity before = identity;
        identity = identify();
        if (!identity.equals(before)) {
            throw new Difference("%s was %s before its restart and is %s".formatted(name, before, identity));
        }
    }

    /** Status line and body of a GET on the client port. */
    String get(String path) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(member.clientUrl() + path))
                .timeout(HTTP_BOUND)
                .build();
        try {
            HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
            return "%d %s %s"
                    .formatted(
                            response.statusCode(),
                            response.headers().firstValue("content-type").orElse(""),
                            response.body());
        } catch (IOException e) {
            return e.toString();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted", e);
        }
    }

    /** The last lines of the server's log, for failure messages. */
    String logTail() {
        return member.logTail();
    }

    @Override
    public void close() {
        channel.shutdownNow();
        member.close();
    }

    private Identity identify() {
        StatusResponse status =
                TestClient.of(channel).within(30).waitingForReady().status();
        Identity found = new Identity(
                status.getHeader().getClusterId(),
                status.getHeader().getMemberId(),
                member.clientUrl(),
                member.peerUrl());
        if (found.clusterId() == 0
                || found.memberId() == 0
                || status.getHeader().getRaftTerm() == 0) {
            throw new Difference("%s has no id or term: %s".formatted(name, status));
        }
        return found;
    }
}
