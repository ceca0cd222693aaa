package io.metastore.server.process.faults;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.LoadClient;
import io.metastore.server.process.ProcessCluster;
import io.metastore.server.process.RecordedWatch;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import io.metastore.server.process.Workload;
import io.metastore.server.process.history.Call;
import io.metastore.server.process.history.Call.Outcome;
import io.metastore.server.process.history.LeaseUse;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs clients and watchers on all members, from {@link #start} to {@link #stop}. Each client uses one member. One
 * thread keeps the watches open, requests their progress and starts random extra watches; another compacts.
 */
final class ClusterLoad implements AutoCloseable {

    private static final int CLIENTS_PER_MEMBER = Integer.getInteger("faults.clients", 3);
    /**
     * Clients per group. One runs the key-value workload. The rest share a few keys (registers), whose histories are
     * checked for linearizability.
     */
    private static final int CLIENTS_PER_GROUP = 3;

    /** The number of watches on the whole key space. */
    private static final int WATCHES_PER_MEMBER = Integer.getInteger("faults.watches", 2);
    /** The number of short-lived watches on part of the key space. */
    private static final int SHORT_WATCHES = 60 * WATCHES_PER_MEMBER;

    private static final LoadClient.Options OPTIONS =
            new LoadClient.Options(Duration.ofSeconds(3), Duration.ofMillis(4), true);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final long HOUSEKEEPING_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final Random random;
    private final Pace pace;
    private final CallRecorder recorder = new CallRecorder();
    private final EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final List<ClientLink> links = new ArrayList<>();
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final List<ManagedChannel> watchChannels = new ArrayList<>();
    /** The clients that run on their own threads, by workload. */
    private final Map<String, List<LoadClient>> clients = new LinkedHashMap<>();

    private final List<LoadClient> leasePuts = new ArrayList<>();
    private final List<LoadClient> added = new ArrayList<>();
    /** Clients used only by the thread that injects faults. */
    private final List<LoadClient> probes = new ArrayList<>();

    /** One client per member, through which {@link CompactionClient} sends transactions. */
    private final List<LoadClient> transactions = new ArrayList<>();

    private final CompactionClient compactions;
    private final List<LeaseClient> leaseClients = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final List<ResumingWatch> watches = new ArrayList<>();
    private final List<RecordedWatch> shortWatches = new ArrayList<>();
    private final AtomicLongArray acknowledgedWrites;
    private final Leadership leadership;
    private volatile boolean stopped;

    ClusterLoad(ProcessCluster cluster, long seed, boolean leases, Pace pace) {
        this.pace = pace;
        this.random = new Random(seed);
        int size = cluster.members().size();
        acknowledgedWrites = new AtomicLongArray(size);
        cluster.members().forEach(member -> links.add(new ClientLink(member, loops)));
        links.stream().map(ClientLink::channel).forEach(channels::add);
        links.stream().map(ClientLink::channel).forEach(watchChannels::add);
        leadership = new Leadership(channels);
        for (int i = 0; i < size; i++) {
            probes.add(onDemand(size * (CLIENTS_PER_MEMBER + 1) + i, "probe" + i, i, channels.get(i)));
            transactions.add(onDemand(
                    size * (CLIENTS_PER_MEMBER + 2) + i,
                    "past" + i,
                    i,
                    recorder.recording("compactions", i, channels.get(i), EtcdError.COMPACTED)));
        }
        compactions = new CompactionClient(random.nextLong(), cluster.members(), watches, transactions, recorder);
        threads.add(new Thread(compactions, "compactions"));
        // These leases are so short that they can expire between two calls.
        List<Channel> leaseChannels = IntStream.range(0, size)
                .mapToObj(i -> recorder.recording("leases", i, channels.get(i), EtcdError.LEASE_NOT_FOUND))
                .toList();
        for (int i = 0; leases && i < size; i++) {
            LoadClient puts = onDemand(size * CLIENTS_PER_MEMBER + i, "lease" + i, i, leaseChannels.get(i));
            leasePuts.add(puts);
            LeaseClient client = new LeaseClient(i, random.nextLong(), leaseChannels, puts);
            leaseClients.add(client);
            threads.add(new Thread(client, "lease-" + i));
        }
        Map<Integer, RegisterWorkload.Generation> generations = new HashMap<>();
        for (int i = 0; i < size * CLIENTS_PER_MEMBER; i++) {
            int numberAtMember = i / size;
            if (numberAtMember % CLIENTS_PER_GROUP == 0) {
                run("keys", i, new Workload(random.nextLong(), i)::next, call -> {});
            } else {
                RegisterWorkload.Generation generation = generations.computeIfAbsent(
                        numberAtMember / CLIENTS_PER_GROUP, RegisterWorkload.Generation::new);
                run("registers", i, new RegisterWorkload(random.nextLong(), i, generation)::next, call -> {});
            }
        }
        for (int i = 0; i < size; i++) {
            int client = size * (CLIENTS_PER_MEMBER + 3) + i;
            ObjectWorkload objects = new ObjectWorkload(random.nextLong(), client);
            run("objects", client, objects::next, objects::onResult, EtcdError.COMPACTED);
        }
        threads.add(new Thread(this::maintainWatches, "watches"));
    }

    private void run(
            String workload,
            int client,
            Function<String, Message> requests,
            Consumer<Call> listener,
            EtcdError... expected) {
        int member = client % channels.size();
        LoadClient runner = new LoadClient(
                client,
                "c" + client,
                member,
                recorder.recording(workload, member, channels.get(member), expected),
                requests,
                call -> {
                    count(member, call);
                    listener.accept(call);
                    pace.throttle();
                },
                OPTIONS);
        clients.computeIfAbsent(workload, any -> new ArrayList<>()).add(runner);
        threads.add(new Thread(runner, "load-" + client));
    }

    private LoadClient onDemand(int client, String name, int member, Channel channel) {
        return new LoadClient(
                client,
                name,
                member,
                channel,
                id -> {
                    throw new IllegalStateException("an on-demand client generates no requests");
                },
                call -> {},
                OPTIONS);
    }

    void start() {
        Workload.leases().forEach(this::grantPermanentLease);
        for (int i = 0; i < watchChannels.size() * WATCHES_PER_MEMBER; i++) {
            boolean withPrevious = i / watchChannels.size() % 2 == 1;
            watches.add(new ResumingWatch(watchChannels.get(i % watchChannels.size()), withPrevious));
        }
        threads.forEach(Thread::start);
    }

    /** Stops all clients. */
    void stop() {
        stopClients();
        leaseClients.forEach(LeaseClient::stop);
        compactions.stop();
        stopped = true;
        threads.forEach(thread -> Eventually.await(TIMEOUT, () -> thread + " exits", () -> !thread.isAlive()));
    }

    private void stopClients() {
        pace.resume();
        clients.values().forEach(group -> group.forEach(LoadClient::stop));
    }

    Pace pace() {
        return pace;
    }

    CallRecorder recorder() {
        return recorder;
    }

    Leadership leadership() {
        return leadership;
    }

    /** Returns the number of potentially mutating calls that the member has acknowledged. */
    long acknowledgedWrites(int member) {
        return acknowledgedWrites.get(member);
    }

    /** True once each member has acknowledged a write after this call. */
    BooleanSupplier allServeFromNow() {
        long[] before = IntStream.range(0, channels.size())
                .mapToLong(acknowledgedWrites::get)
                .toArray();
        return () -> IntStream.range(0, before.length).allMatch(i -> acknowledgedWrites.get(i) > before[i]);
    }

    /** Waits until the cluster has acknowledged {@code more} additional writes, or until {@code timeout} elapses. */
    void awaitWrites(long more, Duration timeout) {
        long before = allAcknowledgedWrites();
        Eventually.holds(timeout, () -> allAcknowledgedWrites() - before >= more);
    }

    private long allAcknowledgedWrites() {
        return IntStream.range(0, acknowledgedWrites.length())
                .mapToLong(acknowledgedWrites::get)
                .sum();
    }

    /** Reconnects immediately, skipping gRPC's backoff. */
    void reconnect() {
        channels.forEach(ManagedChannel::resetConnectBackoff);
        watchChannels.forEach(ManagedChannel::resetConnectBackoff);
    }

    /** Whether the member responds to a read within a second. */
    boolean responds(int member, boolean serializable) {
        try {
            KVGrpc.newBlockingStub(channels.get(member))
                    .withDeadlineAfter(1, TimeUnit.SECONDS)
                    .range(RangeRequest.newBuilder()
                            .setKey(ResumingWatch.ZERO)
                            .setSerializable(serializable)
                            .build());
            return true;
        } catch (StatusRuntimeException noResponse) {
            return false;
        }
    }

    /** Whether the member definitely rejects a put. */
    boolean refusesWrites(int member) {
        return put(member, "probe/" + member, 0) == Outcome.FAILED;
    }

    /** Makes one recorded put, padded with bytes that do not compress. */
    Outcome put(int member, String key, int paddingBytes) {
        LoadClient probe = probes.get(member);
        String id = "probe%d-%d".formatted(member, probe.calls().size());
        byte[] padding = new byte[paddingBytes];
        new Random(id.hashCode()).nextBytes(padding);
        PutRequest put = Requests.put(key, ByteString.copyFromUtf8(id + ".0").concat(ByteString.copyFrom(padding)));
        return probe.call(id, put).outcome();
    }

    /** Returns a new client for one thread, whose calls become part of the history. */
    synchronized LoadClient newClient(int member, Duration deadline) {
        int number = 1000 + added.size();
        LoadClient client = new LoadClient(
                number,
                "c" + number,
                member,
                channels.get(member),
                id -> {
                    throw new IllegalStateException("an on-demand client generates no requests");
                },
                call -> {},
                new LoadClient.Options(deadline, Duration.ZERO, true));
        added.add(client);
        return client;
    }

    ClientLink linkTo(int member) {
        return links.get(member);
    }

    ManagedChannel channel(int member) {
        return channels.get(member);
    }

    /** Returns the member's second channel, which carries the watches. */
    ManagedChannel watchChannel(int member) {
        return watchChannels.get(member);
    }

    /** Returns the calls by workload. Call it after {@link #stop}. */
    Map<String, List<Call>> calls() {
        Map<String, List<LoadClient>> all = new LinkedHashMap<>(clients);
        all.put("leases", leasePuts);
        all.put("probes", Stream.concat(probes.stream(), added.stream()).toList());
        all.put("compactions", transactions);
        Map<String, List<Call>> calls = new LinkedHashMap<>();
        all.forEach((workload, group) -> calls.put(
                workload,
                group.stream().flatMap(client -> client.calls().stream()).toList()));
        return calls;
    }

    /** Returns the leases that the clients used. Call it after {@link #stop}. */
    List<LeaseUse> leases() {
        return leaseClients.stream().flatMap(client -> client.leases().stream()).toList();
    }

    /** Returns one member's watches on the whole key space. */
    List<ResumingWatch> watches(int member) {
        return IntStream.range(0, watches.size())
                .filter(i -> i % channels.size() == member)
                .mapToObj(watches::get)
                .toList();
    }

    /** Returns the short-lived watches. Call it after {@link #stop}. */
    List<RecordedWatch> shortWatches() {
        return Stream.of(shortWatches, compactions.watches())
                .flatMap(List::stream)
                .toList();
    }

    @Override
    public void close() {
        stopped = true;
        stopClients();
        leaseClients.forEach(LeaseClient::stop);
        compactions.stop();
        channels.forEach(ManagedChannel::shutdownNow);
        watchChannels.forEach(ManagedChannel::shutdownNow);
        loops.shutdownGracefully();
    }

    private void count(int member, Call call) {
        if (call.outcome() == Outcome.OK && !(call.request() instanceof RangeRequest)) {
            acknowledgedWrites.incrementAndGet(member);
        }
    }

    private void maintainWatches() {
        while (!stopped) {
            reconnect();
            watches.forEach(ResumingWatch::resume);
            watches.forEach(ResumingWatch::requestProgress);
            long known = watches.stream()
                    .mapToLong(ResumingWatch::lastRevision)
                    .min()
                    .orElse(1);
            if (random.nextInt(10) == 0 && shortWatches.size() < SHORT_WATCHES) {
                shortWatches.add(RecordedWatch.start(
                        watchChannels.get(random.nextInt(watchChannels.size())),
                        random.nextInt(3) == 0
                                ? RandomWatch.from(compactions.revision() - 1 + random.nextInt(3), random)
                                : RandomWatch.near(known, random)));
            }
            if (!shortWatches.isEmpty()) {
                shortWatches.get(random.nextInt(shortWatches.size())).requestProgress();
            }
            if (shortWatches.size() > 5 && random.nextInt(10) == 0) {
                shortWatches.get(random.nextInt(shortWatches.size())).close();
            }
            LockSupport.parkNanos(HOUSEKEEPING_NANOS);
        }
    }

    private void grantPermanentLease(long id) {
        TestClient.of(channels.get(0)).waitingForReady().within(TIMEOUT).grant(id, 1_000_000);
    }
}
