package io.metastore.bench.driver;

import io.metastore.bench.client.EtcdClient;
import io.metastore.bench.client.http2.Access;
import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.client.http2.Endpoint;
import io.metastore.bench.client.http2.Http2Connection;
import io.metastore.bench.client.jetcd.JetcdClient;
import io.metastore.bench.client.own.GatewayClient;
import io.metastore.bench.client.own.Http2Client;
import io.metastore.bench.measure.CpuSample;
import io.metastore.bench.measure.ProcessUsage;
import java.util.ArrayList;
import java.util.List;

/**
 * The server or cluster members under load. Closing the target stops its event loop.
 *
 * @param connectionCount the total number of connections, which our own client spreads over the endpoints
 * @param serverPids the processes whose CPU and memory are sampled; empty if unknown
 */
public record LoadTarget(
        ClientEventLoop loop, List<Endpoint> endpoints, int connectionCount, List<Long> serverPids, Access access)
        implements AutoCloseable {
    public LoadTarget {
        endpoints = List.copyOf(endpoints);
        serverPids = List.copyOf(serverPids);
        if (endpoints.isEmpty()) {
            throw new IllegalArgumentException("no endpoint");
        }
    }

    /** Returns a target for one plaintext server. A process ID of 0 means unknown. */
    public static LoadTarget of(ClientEventLoop loop, Endpoint endpoint, int connections, long serverPid) {
        return new LoadTarget(
                loop, List.of(endpoint), connections, serverPid == 0 ? List.of() : List.of(serverPid), Access.PLAIN);
    }

    public LoadTarget with(Access newAccess) {
        return new LoadTarget(loop, endpoints, connectionCount, serverPids, newAccess);
    }

    public LoadTarget withLoop(ClientEventLoop other) {
        return new LoadTarget(other, endpoints, connectionCount, serverPids, access);
    }

    public LoadTarget withConnections(int count) {
        return new LoadTarget(loop, endpoints, count, serverPids, access);
    }

    public Endpoint endpoint() {
        return endpoints.get(0);
    }

    public EtcdClient connect(ClientKind kind) {
        return switch (kind) {
            case OWN -> connect(ClientEventLoop.LARGE_WINDOW_BYTES);
            case JETCD -> new JetcdClient(endpoint().host(), endpoint().port(), connectionCount);
        };
    }

    /** Connects our own client with the given HTTP/2 flow-control window. */
    public EtcdClient connect(int windowBytes) {
        List<Http2Connection> connections = new ArrayList<>();
        for (int i = 0; i < connectionCount; i++) {
            connections.add(loop.connect(endpoints.get(i % endpoints.size()), access, windowBytes));
        }
        return new Http2Client(loop, connections);
    }

    public EtcdClient connectGateway() {
        return new GatewayClient(loop, endpoint(), access);
    }

    public CpuSample sample() {
        return CpuSample.take(serverPids);
    }

    /** Returns the sum over all server processes. */
    public ProcessUsage.Memory memory() {
        return serverPids.stream()
                .map(ProcessUsage::memory)
                .reduce(ProcessUsage.Memory.UNKNOWN, ProcessUsage.Memory::plus);
    }

    @Override
    public void close() {
        loop.close();
    }
}
