package io.metastore.server.internal.member.peers;

import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.member.BootstrapStep;
import io.metastore.server.internal.member.BootstrapStep.Poll;
import io.metastore.server.internal.member.Callers;
import io.metastore.server.internal.member.MemberReport;
import io.metastore.server.internal.net.peer.ClusterView;
import io.metastore.server.internal.net.peer.PeerDialer;
import io.metastore.server.internal.net.peer.PeerDiscovery;
import io.metastore.server.internal.net.peer.PeerHeaders;
import io.metastore.server.internal.net.peer.PeerNetwork;
import io.metastore.server.internal.services.grpc.AddressReservation;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends the polls of a server that does not run as a member yet, and responds to those of others. Admits no peer. */
public final class PollLoop {
    private static final Logger LOG = LoggerFactory.getLogger(PollLoop.class);
    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(10);
    private static final long LOG_INTERVAL_MILLIS = 10_000;

    /** The rules that ask for the polls. */
    public interface Rules {
        /** Called when the peer port is open. */
        default void listening(long now) {}

        BootstrapStep polled(Map<URI, MemberReport> responses, long now);

        /** Called before {@link #polled}, with the polled servers that have a peer secret which this one lacks. */
        default void lacksSecretOf(Set<URI> servers) {}

        /** Called on an event loop when this server and a caller share no peer secret, although one of them has one. */
        default void refusedCallerForSecret(long now) {}

        /** The pause after a poll that has decided nothing. */
        Duration pause(Duration electionTimeout);

        /** Whether the wait may last until the next member starts. See {@link AddressReservation#awaitsQuorum}. */
        default boolean awaitsQuorum(Collection<MemberReport> responses) {
            return responses.stream().noneMatch(MemberReport::serving);
        }

        /** Called on an event loop. */
        MemberReport describe(long now);

        /** Called on an event loop, with the URLs of a caller that has data. */
        void called(List<URI> urls, long now);

        /** Called on an event loop, with the handshake of a caller, which is then refused. */
        default void dialed(PeerHeaders caller, long now) {
            called(caller.timeline() == null || !caller.timeline().isEmpty() ? caller.fromUrls() : List.of(), now);
        }
    }

    private final ServerConfig config;
    private final PeerDialer dialer;
    private final Executor blocking;
    private final String threadPrefix;
    private final BooleanSupplier closing;
    private final AddressReservation clients;

    /** @param blocking looks up the names in certificates */
    public PollLoop(
            ServerConfig config,
            PeerDialer dialer,
            Executor blocking,
            String threadPrefix,
            BooleanSupplier closing,
            AddressReservation clients) {
        this.config = config;
        this.dialer = dialer;
        this.blocking = blocking;
        this.threadPrefix = threadPrefix;
        this.closing = closing;
        this.clients = clients;
    }

    public PeerDialer dialer() {
        return dialer;
    }

    /**
     * Returns the first step that is no poll. Waits without a timeout.
     *
     * @param waiting the purpose of the wait, for the log
     */
    public BootstrapStep run(BootstrapStep first, Rules rules, String waiting)
            throws IOException, StartException, InterruptedException {
        if (!(first instanceof Poll)) {
            return first;
        }
        PeerNetwork listener = PeerPort.listen(
                config,
                new Identity(0, 0),
                config.advertisePeerUrls(),
                dialer,
                ClusterKeyFile.unstored(),
                blocking,
                threadPrefix,
                url -> {},
                new NoMember(rules));
        try {
            rules.listening(now());
            return poll(first, rules, waiting);
        } finally {
            listener.close();
        }
    }

    private BootstrapStep poll(BootstrapStep first, Rules rules, String waiting)
            throws IOException, StartException, InterruptedException {
        BootstrapStep step = first;
        Set<String> failures = new ConcurrentSkipListSet<>();
        long start = now();
        long loggedAt = start;
        String logged = "";
        while (step instanceof Poll poll) {
            if (closing.getAsBoolean()) {
                throw new StartException("closed while " + waiting);
            }
            if (!poll.reason().isEmpty()) {
                String reason = poll.reason() + (failures.isEmpty() ? "" : ": " + String.join("; ", failures));
                if (now() - start >= Callers.LISTEN
                        && (!reason.equals(logged) || now() - loggedAt >= LOG_INTERVAL_MILLIS)) {
                    LOG.warn(waiting + " reason={}", reason);
                    logged = reason;
                    loggedAt = now();
                }
                TimeUnit.NANOSECONDS.sleep(rules.pause(config.electionTimeout()).toNanos());
            }
            failures.clear();
            Duration timeout = poll.request().hasJoin() ? JOIN_TIMEOUT : timeout(config);
            PeerDiscovery.greetAll(dialer, poll.greetings(), timeout);
            Set<URI> withOtherSecret = new ConcurrentSkipListSet<>();
            Map<URI, MembersResponse> responses =
                    PeerDiscovery.askAll(dialer, poll.contacts(), poll.request(), timeout, failure -> {
                        failures.add(failure.message());
                        if (failure.lacksSecret()) {
                            withOtherSecret.add(failure.url());
                        }
                    });
            rules.lacksSecretOf(withOtherSecret);
            Map<URI, MemberReport> reports = MemberReport.of(responses);
            step = rules.polled(reports, now());
            if (step instanceof Poll) {
                clients.awaitsQuorum(rules.awaitsQuorum(reports.values()));
            }
        }
        return step;
    }

    public static Duration timeout(ServerConfig config) {
        return config.electionTimeout().multipliedBy(2).plusMillis(Callers.LISTEN);
    }

    public static long now() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    private static final class NoMember implements ClusterView {
        private final Rules rules;

        NoMember(Rules rules) {
            this.rules = rules;
        }

        @Override
        public MembersResponse members() {
            return rules.describe(now()).message();
        }

        @Override
        public CompletableFuture<MembersResponse> answer(MembersRequest request, boolean verified) {
            rules.called(PeerPort.callerOf(request), now());
            return CompletableFuture.completedFuture(members());
        }

        @Override
        public boolean acceptsPeers(PeerHeaders caller) {
            rules.dialed(caller, now());
            return false;
        }

        @Override
        public void refusedCallerForSecret() {
            rules.refusedCallerForSecret(now());
        }

        @Override
        public boolean wasRemoved(long member) {
            return false;
        }
    }
}
