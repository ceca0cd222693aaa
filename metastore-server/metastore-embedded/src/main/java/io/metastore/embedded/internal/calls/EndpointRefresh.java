package io.metastore.embedded.internal.calls;

import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.api.rpc.MemberListResponse;
import io.metastore.internal.remote.Endpoint;
import io.metastore.internal.remote.FailoverRouter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes the voters' client URLs to the router periodically. */
public record EndpointRefresh(Rpc rpc, FailoverRouter router, boolean requiresTls, Duration interval)
        implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(EndpointRefresh.class);
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(5);
    /** A member without a client port advertises this. */
    private static final String DEFAULT_URL = "http://localhost:2379";

    @Override
    public void run() {
        MemberListRequest request =
                MemberListRequest.newBuilder().setLinearizable(true).build();
        rpc.call(ClusterGrpc.getMemberListMethod(), request).whenComplete((list, failure) -> {
            if (failure == null) {
                update(list);
            } else if (!rpc.runtime().isClosed()) {
                LOG.warn("cannot refresh the endpoints error={}", failure.getMessage());
            }
            rpc.runtime().schedule(failure == null ? interval : RETRY_PAUSE, this);
        });
    }

    private void update(MemberListResponse list) {
        long clusterId = list.getHeader().getClusterId();
        if (clusterId == 0) {
            return; // etcd's gRPC proxy lists itself
        }
        List<Endpoint> endpoints = list.getMembersList().stream()
                .filter(member -> !member.getIsLearner())
                .flatMap(member -> member.getClientURLsList().stream())
                .filter(url -> !url.equals(DEFAULT_URL))
                .flatMap(this::parse)
                .collect(Collectors.toCollection(ArrayList::new));
        Collections.shuffle(endpoints);
        router.setDiscovered(endpoints, clusterId);
    }

    private Stream<Endpoint> parse(String url) {
        try {
            return Stream.of(Endpoint.parse(url, requiresTls));
        } catch (IllegalArgumentException unusable) {
            LOG.debug("skipping an advertised client URL error={}", unusable.getMessage());
            return Stream.empty();
        }
    }
}
