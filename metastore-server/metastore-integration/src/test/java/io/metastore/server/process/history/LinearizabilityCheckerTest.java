package io.metastore.server.process.history;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.server.process.Requests;
import io.metastore.server.process.history.Call.Outcome;
import io.metastore.server.process.history.LinearizabilityChecker.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The checker detects every single fault and accepts every correct history. An undecided search fails both tests. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
class LinearizabilityCheckerTest {

    private static final ByteString KEY = SimulatedRegister.KEY;
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int HISTORIES = 200;
    private static final int CALLS = 100;
    private static final int CLIENTS = 6;
    private static final int SHORT_HISTORIES = 3_000;
    private static final int CALLS_PER_SHORT_HISTORY = 8;

    /**
     * A single fault among overlapping calls. It is always observable: the register is read in isolation before and
     * after it, and no call with an unknown outcome can explain it.
     */
    private enum Fault {
        LOSES_A_WRITE {
            @Override
            void inject(SimulatedRegister register) {
                PutRequest put = register.put();
                register.isolated(put, store -> store.dryRun(put).response());
            }
        },
        LOSES_A_DELETE {
            @Override
            void inject(SimulatedRegister register) {
                register.isolated(register.put());
                register.isolated(
                        SimulatedRegister.delete(),
                        store -> store.dryRun(SimulatedRegister.delete()).response());
            }
        },
        APPLIES_A_WRITE_TWICE {
            @Override
            void inject(SimulatedRegister register) {
                PutRequest put = register.put();
                register.isolated(put, store -> {
                    Message response = store.execute(put).response();
                    store.execute(put);
                    return response;
                });
            }
        },
        READS_A_STALE_VALUE {
            @Override
            void inject(SimulatedRegister register) {
                ModelStore past = register.randomPastState();
                register.isolated(register.put());
                register.isolated(
                        SimulatedRegister.read(),
                        store -> past.dryRun(SimulatedRegister.read()).response());
            }
        },
        READS_A_FUTURE_VALUE {
            @Override
            void inject(SimulatedRegister register) {
                PutRequest later = register.put();
                ModelStore future = register.copy();
                future.execute(later);
                register.isolated(
                        SimulatedRegister.read(),
                        store -> future.dryRun(SimulatedRegister.read()).response());
                register.isolated(later);
            }
        },
        ACCEPTS_A_FALSE_COMPARE {
            @Override
            void inject(SimulatedRegister register) {
                TxnRequest txn = register.putIfVersion(register.version() + 1);
                TxnRequest always = txn.toBuilder().clearCompare().build();
                register.isolated(txn, store -> store.execute(always).response());
            }
        },
        WRITES_THOUGH_THE_COMPARE_FAILED {
            @Override
            void inject(SimulatedRegister register) {
                TxnRequest txn = register.putIfVersion(register.version() + 1);
                TxnRequest always = txn.toBuilder().clearCompare().build();
                register.isolated(txn, store -> {
                    Message response = store.dryRun(txn).response();
                    store.execute(always);
                    return response;
                });
            }
        },
        /** Simulates split brain. */
        LETS_TWO_CALLS_WRITE_THE_SAME_VERSION {
            @Override
            void inject(SimulatedRegister register) {
                ModelStore other = register.copy();
                register.isolated(register.putIfVersion(register.version()));
                TxnRequest second = register.putIfVersion(register.version() - 1);
                register.isolated(second, store -> other.execute(second).response());
            }
        };

        abstract void inject(SimulatedRegister register);
    }

    @Test
    void acceptsCorrectRegister() {
        for (long seed = 0; seed < HISTORIES; seed++) {
            SimulatedRegister register = new SimulatedRegister(seed, CLIENTS);
            register.overlap(2 * CALLS);

            assertThat(check(register.calls())).as("seed %d", seed).isEqualTo(Verdict.LINEARIZABLE);
        }
    }

    @ParameterizedTest
    @EnumSource
    void everyFaultIsFound(Fault fault) {
        for (long seed = 0; seed < HISTORIES; seed++) {
            SimulatedRegister register = new SimulatedRegister(seed, CLIENTS);
            register.overlapWithKnownOutcomes(CALLS);
            register.isolated(SimulatedRegister.read());
            assertThat(check(register.calls())).as("before, seed %d", seed).isEqualTo(Verdict.LINEARIZABLE);
            fault.inject(register);
            register.isolated(SimulatedRegister.read());
            register.overlap(CALLS);

            assertThat(check(register.calls())).as("seed %d", seed).isEqualTo(Verdict.NOT_LINEARIZABLE);
        }
    }

    /** Swaps two responses in short histories. A brute-force search determines which remain linearizable. */
    @Test
    void agreesWithBruteForceSearch() {
        int linearizable = 0;
        for (long seed = 0; seed < SHORT_HISTORIES; seed++) {
            SimulatedRegister register = new SimulatedRegister(seed, CLIENTS);
            register.overlap(CALLS_PER_SHORT_HISTORY);
            List<Call> calls = new ArrayList<>(register.calls());
            swapResponses(calls, new Random(seed));
            boolean expected = hasOrder(calls, Register.ABSENT);
            linearizable += expected ? 1 : 0;

            assertThat(check(calls))
                    .as("seed %d", seed)
                    .isEqualTo(expected ? Verdict.LINEARIZABLE : Verdict.NOT_LINEARIZABLE);
        }
        assertThat(linearizable).isBetween(SHORT_HISTORIES / 10, SHORT_HISTORIES * 9 / 10);
    }

    @Test
    void callWithoutResponseMayTakeEffectLater() {
        Call lost = new Call("1-1", 1, 0, put("1-1.0"), 1, 2, Outcome.UNKNOWN, null);

        assertThat(check(List.of(lost, read(3, 4, null), read(5, 6, "1-1.0")))).isEqualTo(Verdict.LINEARIZABLE);
        assertThat(check(List.of(lost, read(3, 4, null)))).isEqualTo(Verdict.LINEARIZABLE);
        assertThat(check(List.of(lost, read(3, 4, "1-1.0"), read(5, 6, null)))).isEqualTo(Verdict.NOT_LINEARIZABLE);
    }

    @Test
    void callsThatOverlapMayHaveAnyOrder() {
        Call write = new Call(
                "1-1",
                1,
                0,
                put("1-1.0"),
                1,
                10,
                Outcome.OK,
                new ModelStore().execute(put("")).response());

        assertThat(check(List.of(write, read(2, 3, null), read(4, 5, "1-1.0")))).isEqualTo(Verdict.LINEARIZABLE);
        assertThat(check(List.of(write, read(2, 3, "1-1.0"), read(4, 5, null)))).isEqualTo(Verdict.NOT_LINEARIZABLE);
        assertThat(check(List.of(write, read(11, 12, null)))).isEqualTo(Verdict.NOT_LINEARIZABLE);
    }

    @Test
    void reportsUndecidedAtSearchLimit() {
        List<Call> calls = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            calls.add(new Call("1-" + i, 1, 0, put("1-" + i + ".0"), 1, 2, Outcome.UNKNOWN, null));
        }
        calls.add(read(3, 4, "nobody wrote this"));

        assertThat(LinearizabilityChecker.check(KEY, calls, Duration.ofMillis(50)))
                .isEqualTo(Verdict.UNDECIDED);
    }

    private static Verdict check(List<Call> calls) {
        return LinearizabilityChecker.check(KEY, calls, TIMEOUT);
    }

    private static void swapResponses(List<Call> calls, Random random) {
        int one = random.nextInt(calls.size());
        int other = random.nextInt(calls.size());
        Call first = calls.get(one);
        Call second = calls.get(other);
        boolean sameType = first.request().getClass() == second.request().getClass();
        if (sameType && first.response() != null && second.response() != null) {
            calls.set(one, first.with(second.response()));
            calls.set(other, second.with(first.response()));
        }
    }

    /** Tries every order of the calls from this state, and returns whether one explains all responses. */
    private static boolean hasOrder(List<Call> calls, Register state) {
        if (calls.stream().allMatch(call -> call.response() == null)) {
            return true;
        }
        for (Call next : calls) {
            boolean mayBeNext = calls.stream()
                    .noneMatch(call -> call.response() != null && call.returnedNanos() < next.invokedNanos());
            Optional<Register> after = state.after(KEY, next.request(), next.response());
            if (mayBeNext && after.isPresent()) {
                List<Call> left = new ArrayList<>(calls);
                left.remove(next);
                if (hasOrder(left, after.get())) {
                    return true;
                }
            }
        }
        return false;
    }

    private static PutRequest put(String value) {
        return Requests.put(KEY, ByteString.copyFromUtf8(value));
    }

    /** Returns a read that saw the value at version 1, or no key if the value is null. */
    private static Call read(long invoked, long returned, @Nullable String value) {
        RangeRequest request = RangeRequest.newBuilder().setKey(KEY).build();
        ModelStore store = new ModelStore();
        if (value != null) {
            store.execute(put(value));
        }
        Message response = store.dryRun(request).response();
        return new Call("2-" + invoked, 2, 0, request, invoked, returned, Outcome.OK, response);
    }
}
