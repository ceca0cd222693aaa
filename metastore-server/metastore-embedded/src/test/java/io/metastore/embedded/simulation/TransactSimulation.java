package io.metastore.embedded.simulation;

import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.TxnResponse;
import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.OutcomeUnknownException;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Transaction;
import io.metastore.embedded.internal.calls.ClientRuntime;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * One seeded history of transactions through a {@link FaultyNetwork}. A client pauses by running another client's transaction, or
 * an operator's action, inside one of its requests, so the history needs no concurrent threads. Every run of a function writes
 * its own name, which shows which run the store has applied. Each history has a {@link Focus}.
 */
final class TransactSimulation implements AutoCloseable {
    private static final int CLIENTS = 3;
    private static final int TRANSACTIONS = 50;
    private static final String PREFIX = "app/";
    private static final List<String> KEYS = List.of("app/a", "app/b", "app/c", "app/d");
    private static final String GATE = KEYS.get(0);

    /** The key of the last run that was applied. */
    private static final String LAST = "last";

    /** One run of a function. {@code reads} has the empty value for an absent key. */
    private record Run(String name, Map<String, String> reads, boolean needsOpenGate) {
        boolean fits(Map<String, String> state) {
            return reads.entrySet().stream()
                    .allMatch(read -> read.getValue().equals(state.getOrDefault(read.getKey(), "")));
        }

        boolean mayCommitOn(Map<String, String> state) {
            return fits(state) && !(needsOpenGate && state.containsKey(GATE));
        }
    }

    /** A rare sequence of events appears only if they are frequent and nothing else disturbs it. */
    private enum Focus {
        MIXED,
        CONDITIONS,
        DELETED_MARKERS,
        RESTORES
    }

    private record Backup(Path directory, List<String> applied) {}

    private final Random random;
    private final Focus focus;
    private final Path directory;
    private final SimulatedStore store = new SimulatedStore();
    private final FaultyNetwork network;
    private final List<ClientRuntime> runtimes = new ArrayList<>();
    private final List<MetaStoreClient> idleClients = new ArrayList<>();
    private final Map<String, Run> runs = new HashMap<>();

    /** The runs whose writes the store has, in order. A restore shortens it. */
    private final List<String> applied = new ArrayList<>();

    /** The application's keys after each change. */
    private final List<Map<String, String>> states = new ArrayList<>(List.of(Map.of()));

    private final Set<String> rejected = new HashSet<>();
    private final List<String> violations = new ArrayList<>();
    private final Map<String, Integer> outcomes = new TreeMap<>();
    private final Map<MetaStoreClient, Integer> excusesAtLastCommit = new HashMap<>();
    private Backup backup;
    private int restores;
    private int compactions;
    private int transactions;

    TransactSimulation(long seed, Path directory) {
        this.random = new Random(seed);
        this.focus = Focus.values()[Math.floorMod(seed, Focus.values().length)];
        this.directory = directory;
        this.network = new FaultyNetwork(
                random, focus == Focus.MIXED ? 40 : 5, (method, request) -> handle(request), this::disturb);
        for (int i = 0; i < CLIENTS; i++) {
            runtimes.add(new ClientRuntime(pause -> {}, System::nanoTime));
            idleClients.add(network.connect(runtimes.get(i), null).withTimeout(Duration.ofHours(1)));
        }
    }

    /** Returns the broken promises. */
    List<String> run() {
        while (transactions < TRANSACTIONS) {
            transact();
        }
        network.heal();
        return violations;
    }

    Map<String, Integer> outcomes() {
        return outcomes;
    }

    private void disturb() {
        if (random.nextInt(100) < 12 && !idleClients.isEmpty() && transactions < TRANSACTIONS) {
            transact();
        } else if (happens(Focus.DELETED_MARKERS, 25)) {
            store.all().stream().filter(entry -> entry.getLease() != 0).forEach(store::delete);
        } else if (happens(Focus.RESTORES, 12)) {
            saveOrRestore();
        } else if (happens(Focus.MIXED, 1)) {
            store.all().stream()
                    .map(entry -> entry.getLease())
                    .filter(lease -> lease != 0)
                    .distinct()
                    .forEach(store::expire);
        } else if (happens(Focus.MIXED, 2)) {
            compactions++;
            store.compact();
        }
    }

    private boolean happens(Focus when, int percent) {
        return random.nextInt(100) < (focus == when ? percent : focus == Focus.MIXED ? 2 : 0);
    }

    private void saveOrRestore() {
        if (backup == null) {
            backup = new Backup(directory.resolve("backup" + restores), List.copyOf(applied));
            store.save(backup.directory());
            return;
        }
        restores++;
        network.dropCopiesInFlight(); // a restore outlasts the retries of a proxy
        store.restore(backup.directory());
        applied.retainAll(backup.applied());
        states.add(readState());
        backup = null;
    }

    private Object handle(Object request) {
        Object response = store.handle(request);
        if (request instanceof TxnRequest txn && ((TxnResponse) response).getSucceeded()) {
            txn.getSuccessList().stream()
                    .map(RequestOp::getRequestPut)
                    .filter(put -> put.getKey().toStringUtf8().equals(LAST))
                    .forEach(put -> onApplied(runs.get(put.getValue().toStringUtf8())));
        }
        return response;
    }

    private void onApplied(Run run) {
        check(
                run.mayCommitOn(states.get(states.size() - 1)),
                "committed on outdated reads or a false condition",
                run.name());
        check(appliedRunOf(transactionOf(run.name())).isEmpty(), "applied twice", run.name());
        check(!rejected.contains(transactionOf(run.name())), "applied after its rejection", run.name());
        applied.add(run.name());
        states.add(readState());
    }

    private Map<String, String> readState() {
        return store.all().stream()
                .filter(entry -> entry.getLease() == 0)
                .collect(Collectors.toMap(
                        entry -> entry.getKey().toStringUtf8(),
                        entry -> entry.getValue().toStringUtf8()));
    }

    private void transact() {
        MetaStoreClient client = idleClients.remove(random.nextInt(idleClients.size()));
        String name = "t" + transactions++;
        long shape = random.nextLong();
        boolean writes = random.nextInt(5) > 0;
        int firstState = states.size() - 1;
        int restoresBefore = restores;
        int excuses = excuses();
        int excusesOfMarker = excusesAtLastCommit.getOrDefault(client, 0);
        List<Run> attempts = new ArrayList<>();
        try {
            Run run = client.transact(tx -> {
                Run attempt = function(tx, name + "/" + attempts.size(), new Random(shape), writes);
                attempts.add(attempt);
                return attempt;
            });
            outcomes.merge("returned", 1, Integer::sum);
            if (writes) {
                excusesAtLastCommit.put(client, excuses);
                check(
                        appliedRunOf(name).map(run.name()::equals).orElse(restores > restoresBefore),
                        "returned without being applied",
                        run.name());
            } else {
                check(
                        states.subList(firstState, states.size()).stream().anyMatch(run::mayCommitOn),
                        "read a state that never existed",
                        run.name());
            }
        } catch (RejectedException failure) {
            outcomes.merge("rejected", 1, Integer::sum);
            rejected.add(name);
            check(appliedRunOf(name).isEmpty(), "rejected although it was applied", name);
            if (failure.reason() == MetaStoreException.Reason.CONDITION_FAILED) {
                Run last = attempts.get(attempts.size() - 1);
                check(
                        states.subList(firstState, states.size()).stream()
                                .anyMatch(state -> last.fits(state) && state.containsKey(GATE)),
                        "rejected for a true condition",
                        name);
            } else {
                // A client remembers NO_SPACE for a while.
                check(
                        excuses() > excuses || failure.reason() == Reason.NO_SPACE,
                        "rejected without a cause, with " + failure,
                        name);
            }
        } catch (OutcomeUnknownException failure) {
            outcomes.merge("unknown", 1, Integer::sum);
            check(
                    writes && excuses() > excusesOfMarker,
                    "has an unknown outcome without a cause, with " + failure,
                    name);
        } finally {
            idleClients.add(client);
        }
    }

    private int excuses() {
        return network.finalErrors() + restores + compactions;
    }

    private Run function(Transaction tx, String name, Random shape, boolean writes) {
        Map<String, String> reads = new HashMap<>();
        if (focus == Focus.RESTORES || (focus != Focus.CONDITIONS && shape.nextInt(3) == 0)) {
            KEYS.forEach(key -> reads.put(key, ""));
            tx.getPrefix(PREFIX).forEach(entry -> reads.put(entry.key(), entry.value()));
        } else {
            KEYS.stream()
                    .filter(key -> shape.nextInt(focus == Focus.CONDITIONS ? 10 : 3) == 0)
                    .forEach(key ->
                            reads.put(key, tx.get(key).map(KeyValue::value).orElse("")));
        }
        boolean needsOpenGate = shape.nextInt(focus == Focus.CONDITIONS ? 2 : 5) == 0;
        if (needsOpenGate) {
            tx.require(Condition.absent(GATE));
        }
        // Some transactions have as many writes as the store allows, and some that only read have more reads.
        boolean isLarge = shape.nextInt(focus == Focus.RESTORES ? 2 : 4) == 0;
        if (writes) {
            tx.put(LAST, name);
            for (int i = 0; i < (isLarge ? SimulatedStore.MAX_OPS - 2 : 1); i++) {
                String key = i == 0 ? KEYS.get(focus == Focus.CONDITIONS ? 0 : shape.nextInt(2)) : "other/" + i;
                tx.apply(shape.nextBoolean() ? Op.put(key, name) : Op.delete(key));
            }
        } else if (isLarge) {
            IntStream.range(0, SimulatedStore.MAX_OPS)
                    .forEach(i -> reads.put(
                            "other/" + i,
                            tx.get("other/" + i).map(KeyValue::value).orElse("")));
        }
        runs.put(name, new Run(name, reads, needsOpenGate));
        return runs.get(name);
    }

    private Optional<String> appliedRunOf(String transaction) {
        return applied.stream()
                .filter(run -> transactionOf(run).equals(transaction))
                .findFirst();
    }

    private static String transactionOf(String run) {
        return run.substring(0, run.indexOf('/'));
    }

    private void check(boolean holds, String violation, String name) {
        if (!holds) {
            violations.add(name + " " + violation);
        }
    }

    @Override
    public void close() {
        runtimes.forEach(ClientRuntime::close);
        store.close();
    }
}
