package io.metastore.bench.driver;

import io.metastore.bench.client.EtcdClient;
import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.client.http2.Endpoint;
import io.metastore.bench.client.http2.Http2Connection;
import io.metastore.bench.client.jetcd.JetcdClient;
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
public record LoadTarget(ClientEventLoop loop, List<Endpoint> endpoints, int connectionCount, List<Long> serverPids)
        implements AutoCloseable {
    public LoadTarget {
        endpoints = List.copyOf(endpoints);
        serverPids = List.copyOf(serverPids);
        if (endpoints.isEmpty()) {
            throw new IllegalArgumentException("no endpoint");
        }
    }

    /** Returns a target for one server. A process ID of 0 means unknown. */
    public static LoadTarget of(ClientEventLoop loop, Endpoint endpoint, int connections, long serverPid) {
        return new LoadTarget(loop, List.of(endpoint), connections, serverPid == 0 ? List.of() : List.of(serverPid));
    }

    public Endpoint endpoint() {
        return endpoints.get(0);
    }

    public EtcdClient connect(ClientKind kind) {
        return switch (kind) {
            case OWN -> connectOwn();
            case JETCD -> new JetcdClient(endpoint().host(), endpoint().port(), connectionCount);
        };
    }

    private EtcdClient connectOwn() {
        List<Http2Connection> connections = new ArrayList<>();
        for (int i = 0; i < connectionCount; i++) {
            connections.add(loop.connect(endpoints.get(i % endpoints.size())));
        }
        return new Http2Client(loop, connections);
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
