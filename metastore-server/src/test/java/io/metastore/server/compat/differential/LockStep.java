package io.metastore.server.compat.differential;

import com.google.protobuf.Message;
import io.grpc.Status;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmRequest.AlarmAction;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.HashKVResponse;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.LeaseLeasesResponse;
import io.metastore.api.rpc.LeaseStatus;
import io.metastore.api.rpc.LeaseTimeToLiveResponse;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Runs each step on both sides and compares the results. The first difference fails the run and reports the seed, the
 * step number, the preceding steps and both responses. The same seed and options reproduce it.
 */
final class LockStep {

    private static final int BARRIER_EVERY = 250;
    private static final int PROGRESS_EVERY = 10_000;
    private static final int REMEMBERED_STEPS = 40;
    /** The number of differences to continue past, for debugging. The run still fails. */
    private static final int TOLERATED = Integer.getInteger("differential.tolerate", 0);

    private static final Duration COMPACTION_BOUND = Duration.ofSeconds(30);

    private final long seed;
    private final Side first;
    private final Side second;
    private final Generator generator;
    private final InferredState state = new InferredState();
    private final WatchMix mix = new WatchMix();
    private final Episodes episodes;
    private final Deque<String> recentSteps = new ArrayDeque<>();
    private final Map<String, Integer> calls = new TreeMap<>();
    private final Map<String, Integer> errors = new TreeMap<>();
    private final Map<Step.Episode, Integer> played = new EnumMap<>(Step.Episode.class);
    private int steps;
    private int tolerated;
    private List<RpcResult> latest = List.of();

    LockStep(long seed, Side first, Side second) {
        this.seed = seed;
        this.first = first;
        this.second = second;
        this.generator = new Generator(seed);
        this.episodes = new Episodes(this);
    }

    /** @param rareStepInterval the number of steps between two of the rare steps that take seconds */
    void run(int requests, int rareStepInterval, int restarts) {
        int restartEvery = restarts == 0 ? Integer.MAX_VALUE : Math.max(1, requests / (restarts + 1));
        reporting(() -> {
            while (steps < requests) {
                boolean restart = steps > 0 && steps % restartEvery == 0;
                boolean rareStep = steps % rareStepInterval == rareStepInterval - 1 && !state.alarmed();
                take(
                        restart
                                ? new Step.Play(Step.Episode.RESTART)
                                : rareStep ? generator.rareStep() : generator.next(state, mix));
                if (steps % BARRIER_EVERY == 0 && !state.alarmed()) {
                    mix.barrier(fence());
                }
                if (steps % PROGRESS_EVERY == 0) {
                    System.out.printf("step %d of %d, revision %d%n", steps, requests, state.revision());
                }
            }
            if (state.alarmed()) {
                episodes.play(Step.Episode.DISARM);
            }
            mix.barrier(fence());
            call(Rpc.of(MaintenanceGrpc.getHashKVMethod(), HashKVRequest.getDefaultInstance()));
            call(Rpc.of(KVGrpc.getRangeMethod(), Requests.range(Keys.ZERO, Keys.ZERO)));
        });
    }

    /** Repeats a step of another generator, which sends its requests through {@link #call}. */
    void repeat(int times, Runnable step) {
        reporting(() -> {
            for (; steps < times; steps++) {
                step.run();
            }
        });
    }

    private void reporting(Runnable all) {
        try {
            all.run();
            if (tolerated > 0) {
                throw new Difference("%d different responses, printed above".formatted(tolerated));
            }
        } catch (Difference difference) {
            throw new Difference(report(difference.getMessage()));
        } catch (RuntimeException | AssertionError failure) {
            throw new AssertionError(report(failure.toString()), failure);
        } finally {
            mix.abandon();
        }
    }

    int steps() {
        return steps;
    }

    /** Returns both sides' unmodified responses to the last call. */
    List<RpcResult> latest() {
        return latest;
    }

    /** Summarizes the calls and errors, to show what the run covered. */
    String summary() {
        return "steps %d, revision %d, compactions %d%ncalls %s%nerrors %s%nepisodes %s"
                .formatted(steps, state.revision(), state.compactions().size(), calls, errors, played);
    }

    /** Returns the number of requests with matching responses, by full method name. */
    Map<String, Integer> calls() {
        return calls;
    }

    InferredState state() {
        return state;
    }

    WatchMix mix() {
        return mix;
    }

    Side first() {
        return first;
    }

    Side second() {
        return second;
    }

    /** Calls both sides concurrently, compares the responses and returns the first side's. */
    RpcResult call(Rpc rpc) {
        return call(rpc, UnaryOperator.identity(), UnaryOperator.identity());
    }

    /** Calls both sides with a per-side change to the request, such as a token. */
    RpcResult call(Rpc rpc, UnaryOperator<Rpc> forFirst, UnaryOperator<Rpc> forSecond) {
        remember(rpc.toString());
        calls.merge(rpc.method().getFullMethodName(), 1, Integer::sum);
        CompletableFuture<RpcResult> onFirst = forFirst.apply(rpc).on(first.channel());
        CompletableFuture<RpcResult> onSecond = forSecond.apply(rpc).on(second.channel());
        RpcResult a = onFirst.join();
        RpcResult b = onSecond.join();
        latest = List.of(a, b);
        if (rpc.request() instanceof LeaseLeasesRequest && rpc.metadata().containsKey(AuthRun.TENANT) && a.isOk()) {
            state.learnLeasesWithoutKeys(leasesWithoutKeys(a.message(LeaseLeasesResponse.class), forFirst));
        }
        compare(rpc, a, b);
        state.learn(rpc, a);
        if (!a.isOk()) {
            errors.merge(a.code() + " " + a.text(), 1, Integer::sum);
        }
        return a;
    }

    /** Asks the first side, as the user who has listed the leases. */
    private Set<Long> leasesWithoutKeys(LeaseLeasesResponse listed, UnaryOperator<Rpc> asUser) {
        Set<Long> ids = new HashSet<>();
        for (LeaseStatus lease : listed.getLeasesList()) {
            var request = Requests.timeToLive(lease.getID(), true);
            RpcResult result = asUser.apply(Rpc.of(LeaseGrpc.getLeaseTimeToLiveMethod(), request))
                    .on(first.channel())
                    .join();
            if (result.isOk() && result.message(LeaseTimeToLiveResponse.class).getKeysCount() == 0) {
                ids.add(lease.getID());
            }
        }
        return ids;
    }

    /** Compares the responses of a call that had blocked, and fails if they differ. */
    void compareResults(Rpc rpc, RpcResult a, RpcResult b) {
        remember("answered " + rpc);
        calls.merge(rpc.method().getFullMethodName(), 1, Integer::sum);
        compare(rpc, a, b);
    }

    /** Writes and returns a new revision that is at or above every watch's start revision. */
    long fence() {
        boolean done;
        do {
            PutRequest put = Requests.put(Keys.utf8("zz/fence"), Keys.utf8(Integer.toString(steps)));
            // The put is rejected during an alarm, but then there are no new revisions either.
            done = !call(Rpc.of(KVGrpc.getPutMethod(), put)).isOk() || state.revision() >= mix.latestStart();
        } while (!done);
        return state.revision();
    }

    /** Returns the most recent steps, for callers that run their own steps and report failures. */
    String recentSteps() {
        return recentSteps.stream().map(step -> "  " + step).collect(Collectors.joining("\n"));
    }

    void remember(String step) {
        recentSteps.add(steps + " " + step);
        if (recentSteps.size() > REMEMBERED_STEPS) {
            recentSteps.remove();
        }
    }

    private void take(Step step) {
        steps++;
        if (step instanceof Step.Call call) {
            if (call.rpc().request() instanceof CompactionRequest) {
                compact(call.rpc());
            } else {
                if (call.rpc().request() instanceof AlarmRequest alarm && alarm.getAction() == AlarmAction.ACTIVATE) {
                    mix.barrier(fence()); // an alarm can reject the put in fence()
                }
                call(call.rpc());
            }
        } else if (step instanceof Step.Play play) {
            remember("episode " + play.episode());
            played.merge(play.episode(), 1, Integer::sum);
            episodes.play(play.episode());
        } else if (step instanceof Step.Http http) {
            remember("GET " + http.path());
            calls.merge("HTTP" + http.path(), 1, Integer::sum);
            compareHttp(http.path());
        } else {
            remember(step.toString());
            calls.merge(WatchGrpc.getWatchMethod().getFullMethodName(), 1, Integer::sum);
            watch(step);
        }
        mix.check();
    }

    private void watch(Step step) {
        if (step instanceof Step.OpenStream open) {
            mix.streams().add(new StreamPair(first, second, open.hasLeader()));
        } else if (step instanceof Step.CreateWatch create) {
            mix.streams().get(create.stream()).create(create.request(), state.compacted(), this::fence);
        } else if (step instanceof Step.CancelWatch cancel) {
            mix.streams().get(cancel.stream()).cancel(cancel.watchId(), this::fence);
        } else if (step instanceof Step.EmptyWatchRequest empty) {
            mix.streams().get(empty.stream()).sendNothing();
        } else if (step instanceof Step.HalfCloseStream half) {
            mix.streams().get(half.stream()).barrier(fence());
            mix.streams().get(half.stream()).halfClose();
        } else if (step instanceof Step.CloseStream close) {
            mix.streams().remove(close.stream()).close(fence());
        }
    }

    /**
     * Lets all watches catch up first, because a lagging watch would race with the compaction. Then waits for physical
     * compaction, which changes the meaning of the hash at the compact revision.
     */
    private void compact(Rpc rpc) {
        mix.barrier(fence());
        long previous = state.compacted();
        if (call(rpc).isOk() && state.compacted() > 0) {
            awaitErased(first, previous);
            awaitErased(second, previous);
        }
    }

    private void awaitErased(Side side, long previous) {
        HashKVRequest request =
                HashKVRequest.newBuilder().setRevision(state.compacted()).build();
        Rpc rpc = Rpc.of(MaintenanceGrpc.getHashKVMethod(), request);
        Eventually.await(
                COMPACTION_BOUND,
                () -> "%s finishes its compaction to %d".formatted(side.name(), state.compacted()),
                () -> rpc.on(side.channel())
                                .join()
                                .message(HashKVResponse.class)
                                .getCompactRevision()
                        == previous);
    }

    private void compareHttp(String path) {
        String a = KnownDifference.withoutPatch(first.get(path));
        String b = KnownDifference.withoutPatch(second.get(path));
        if (!a.equals(b)) {
            found("GET %s%n  %s: %s%n  %s: %s".formatted(path, first.name(), a, second.name(), b));
        }
    }

    private void compare(Rpc rpc, RpcResult a, RpcResult b) {
        if (a.code() == Status.Code.DEADLINE_EXCEEDED || a.code() == Status.Code.UNAVAILABLE) {
            throw new Difference("%s fails: %s%n%s".formatted(first.name(), a, first.logTail()));
        }
        List<Message> normalizedA = new ArrayList<>();
        List<Message> normalizedB = new ArrayList<>();
        if (a.messages().size() == b.messages().size()) {
            for (int i = 0; i < a.messages().size(); i++) {
                var pair = new KnownDifference.Pair(
                        a.messages().get(i), b.messages().get(i));
                var normalized = KnownDifference.normalizeAll(rpc, pair, first.identity(), second.identity(), state);
                normalizedA.add(normalized.first());
                normalizedB.add(normalized.second());
            }
        }
        boolean equal = a.messages().size() == b.messages().size()
                && a.withMessages(normalizedA).equals(b.withMessages(normalizedB));
        if (!equal && !KnownDifference.anyPermits(rpc, a, b, state)) {
            found("answers to %s%n  %s: %s%n  %s: %s".formatted(rpc, first.name(), a, second.name(), b));
        }
    }

    private void found(String difference) {
        if (tolerated++ >= TOLERATED) {
            throw new Difference(difference);
        }
        System.out.printf("seed %d, step %d: %s%n", seed, steps, difference);
    }

    private String report(String found) {
        return """
                seed %d, step %d: %s
                run again with -Dseed=%d and the same -Ddifferential.requests; the steps before, newest last:
                %s
                %s logged last:
                %s""".formatted(seed, steps, found, seed, recentSteps(), second.name(), second.logTail());
    }
}
