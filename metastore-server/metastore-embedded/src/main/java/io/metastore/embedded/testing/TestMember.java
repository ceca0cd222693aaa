package io.metastore.embedded.testing;

import io.grpc.Channel;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.internal.member.LocalMember;
import io.metastore.embedded.internal.member.LocalRouter;
import io.metastore.server.MemberControl;
import io.metastore.server.internal.base.files.FileTrees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A member of a {@link TestCluster}. Its endpoints, data and client stay the same across restarts. Thread-safe. */
public final class TestMember {
    private final TestCluster cluster;
    private final String name;
    private final Path dataDir;
    private final URI clientEndpoint;
    private final URI peerEndpoint;
    private volatile @Nullable LocalMember run;
    /** The network partition of this member. Members can connect to each other only if they have the same number. */
    private volatile int partition;

    private volatile boolean lostData;

    TestMember(TestCluster cluster, String name, Path dataDir, URI clientEndpoint, URI peerEndpoint) {
        this.cluster = cluster;
        this.name = name;
        this.dataDir = dataDir;
        this.clientEndpoint = clientEndpoint;
        this.peerEndpoint = peerEndpoint;
    }

    public String name() {
        return name;
    }

    public Path dataDir() {
        return dataDir;
    }

    public URI clientEndpoint() {
        return clientEndpoint;
    }

    public URI peerEndpoint() {
        return peerEndpoint;
    }

    /** Returns an in-process client that uses only this member. With authentication it logs in as root. */
    public MetaStoreClient client() {
        return cluster.newClient(new LocalRouter(() -> run().stream().toList(), null));
    }

    /** Returns whether the member has been started and has not stopped since. It may still be waiting for a quorum. */
    public boolean isRunning() {
        return run().filter(member -> !member.isTerminated()).isPresent();
    }

    /** Shuts the member down cleanly. A leader transfers leadership first. */
    public void stop() {
        halt(LocalMember::close);
    }

    /**
     * Stops the member as a process crash would: no leadership transfer, no further responses and no flush of its state. It
     * recovers from its Raft log when it starts again.
     */
    public void kill() {
        halt(member -> member.control().kill());
    }

    /**
     * Kills the member and deletes its directory. {@link #restart} then replaces it: it joins with a new member ID, and gets its
     * data from the leader.
     *
     * @throws IllegalStateException if the members that keep their data are too few for a quorum
     */
    public void loseData() {
        synchronized (cluster) {
            cluster.requireReplaceable(this);
            kill();
            lostData = true;
            try {
                FileTrees.delete(dataDir);
            } catch (IOException failure) {
                throw new UncheckedIOException("cannot delete " + dataDir, failure);
            }
        }
    }

    boolean hasLostData() {
        return lostData;
    }

    private void halt(Consumer<LocalMember> how) {
        synchronized (cluster) {
            LocalMember stopping = run;
            run = null;
            if (stopping != null) {
                how.accept(stopping);
            }
        }
    }

    /** Stops the member if it is running, and starts it. Waits until it is ready, unless it cannot reach a quorum. */
    public void restart() {
        synchronized (cluster) {
            stop();
            if (lostData) {
                cluster.replace(this);
            } else {
                launch();
            }
            cluster.awaitMajority();
        }
    }

    void attach(LocalMember joining) {
        run = joining;
        lostData = false;
    }

    void launch() {
        run = cluster.launch(this);
    }

    Optional<LocalMember> run() {
        return Optional.ofNullable(run);
    }

    Optional<Channel> channel() {
        return run().flatMap(LocalMember::channel);
    }

    /** Returns the controls while the member serves clients. */
    Optional<MemberControl> control() {
        return run().filter(member -> member.channel().isPresent()).map(LocalMember::control);
    }

    int partition() {
        return partition;
    }

    void moveTo(int newPartition) {
        partition = newPartition;
    }

    @Override
    public String toString() {
        return name;
    }
}
