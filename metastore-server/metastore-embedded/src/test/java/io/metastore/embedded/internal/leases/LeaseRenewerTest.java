package io.metastore.embedded.internal.leases;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.Rpc;
import io.metastore.internal.remote.Invoker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs on a simulated clock. A lease lasts 500 round trips between members, as one of 10 s does at 20 ms. A round trip takes
 * a second here, so that no lease reaches its real deadline.
 */
@Timeout(120)
@Tag("long")
class LeaseRenewerTest {
    private static final Duration ROUND_TRIP = Duration.ofSeconds(1);
    private static final int TTL = 500;
    private static final int INTERVAL = TTL / 3;
    private static final int POLL_INTERVAL = 5;

    private final ClientRuntime runtime = new ClientRuntime();
    private final AtomicLong clock = new AtomicLong(System.nanoTime());

    @AfterEach
    void close() {
        runtime.close();
    }

    @ParameterizedTest
    @CsvSource({"false, 100", "true, 100", "false, 12", "true, 12"})
    void keepsAThousandLeasesOnAMemberThatRenewsOneOfAStreamAtATime(boolean inBursts, int maxStreams) {
        SerialMember member = new SerialMember(maxStreams);

        int longestGap = simulate(member, 1000, inBursts);

        assertThat(longestGap).isLessThan(TTL);
        assertThat(member.repeatedRequests()).isZero();
        assertThat(member.openStreams()).isLessThanOrEqualTo(65);
    }

    @Test
    void usesOneStreamWhileThatKeepsUp() {
        SerialMember member = new SerialMember(100);

        assertThat(simulate(member, 50, true)).isLessThan(TTL / 2);
        assertThat(member.openStreams()).isOne();
    }

    /** Returns the most round trips that any lease went without a renewal. */
    private int simulate(SerialMember member, int count, boolean inBursts) {
        Invoker invoker = new Invoker(() -> member, runtime.timer(), null, ClientRuntime.DEFAULT_TIMEOUT);
        Rpc rpc = new Rpc(runtime, invoker);
        LeaseRenewer renewer = new LeaseRenewer(runtime, invoker, clock::get);
        List<GrantedLease> leases = new ArrayList<>();
        while (leases.size() < count) {
            leases.add(new Leases(runtime, invoker)
                    .grant(rpc, ROUND_TRIP.multipliedBy(TTL))
                    .join());
        }
        int[] ages = new int[count];
        int longest = 0;
        for (int now = 0; now < 4 * TTL; now++) {
            int step = now;
            onTimer(() -> {
                clock.addAndGet(ROUND_TRIP.toNanos());
                member.roundTrip(id -> ages[(int) id - 1] = 0);
                for (int i = 0; i < count; i++) {
                    ages[i]++;
                    if (step >= INTERVAL && step % INTERVAL == (inBursts ? 0 : i % INTERVAL)) {
                        renewer.renew(leases.get(i));
                    }
                }
            });
            if (now % POLL_INTERVAL == 0) {
                onTimer(renewer::poll);
            }
            // A lease that is first renewed later in the interval counts as granted that much later.
            for (int i = 0; !inBursts && now < INTERVAL && i < count; i++) {
                ages[i] = Math.max(0, now - i % INTERVAL);
            }
            longest = Math.max(longest, Arrays.stream(ages).max().orElseThrow());
        }
        return longest;
    }

    /** Also waits for the tasks that follow: a renewal, the start of its stream, and that stream's refusal. */
    private void onTimer(Runnable task) {
        Executor timer = runtime.timer().executor();
        CompletableFuture<Void> done = CompletableFuture.runAsync(task, timer);
        for (int i = 0; i < 3; i++) {
            done = done.thenRunAsync(() -> {}, timer);
        }
        done.join();
    }
}
