package io.metastore.server.internal.features.backup.continuous.write;

import io.metastore.server.internal.features.backup.continuous.Chain;
import io.metastore.server.internal.features.backup.continuous.InSync;
import io.metastore.server.internal.features.backup.continuous.Increment;
import io.metastore.server.internal.features.backup.continuous.MemberDirectory;
import io.metastore.server.internal.features.backup.continuous.Overwrites;
import io.metastore.server.internal.features.backup.continuous.Position;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.Marker;
import io.metastore.server.internal.features.backup.store.StoreUnavailableException;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Adds {@link Increment}s and their markers to an {@link OpenChain}. A failed call must be repeated with the same content. */
final class ChainWriter {
    private final MemberDirectory directory;
    private final OpenChain chain;
    private final long clusterId;
    private @Nullable Increment previous;
    private boolean attempted;

    interface Entries {
        void appendTo(Increment.Writer out) throws IOException;
    }

    /** @param exact whether all positions are {@linkplain Position#exact exact} */
    record Content(Entries entries, Position end, boolean exact, InSync inSync) {}

    ChainWriter(MemberDirectory directory, OpenChain chain, long clusterId) {
        this.directory = directory;
        this.chain = chain;
        this.clusterId = clusterId;
        this.previous = chain.resumedAfter();
    }

    Position end() throws IOException {
        return previous == null ? chain.start() : previous.end();
    }

    Increment append(Content content) throws IOException {
        Location next = chain.directory().resolve(Increment.name(previous == null ? 1 : previous.sequence() + 1));
        Increment increment = next.exists() ? adopt(next, content) : write(next, content);
        boolean first = chain.writtenIndex() < 0;
        boolean idle = increment.start().equals(increment.end());
        if (first
                || (increment.file().equals(next)
                        && !(idle && directory.overwrites().areRefused()))) {
            Chain.writeHead(increment, directory.overwrites());
        }
        Location origin = chain.directory().resolve(Chain.ORIGIN);
        if (first && !origin.exists()) {
            Map<String, Long> fields = new HashMap<>(directory.origin().fields());
            fields.putAll(chain.lineage().fields());
            fields.put(Chain.SEEDS, chain.seeds());
            fields.put(Chain.INITIAL_ID, directory.initialId());
            new Marker(fields).write(origin);
        }
        directory.positionFile().write(increment.end());
        chain.addIncrement(increment.end());

        previous = increment;
        attempted = false;
        return increment;
    }

    /** A failed attempt may have created the file. */
    private Increment adopt(Location file, Content content) throws IOException {
        if (attempted) {
            Increment found = new Increment(file);
            try {
                found.verify();
            } catch (IOException corrupt) {
                StoreUnavailableException.propagate(corrupt);
                directory.requireMounted();
                throw new BrokenChainException(file + ": " + corrupt);
            }
            if (found.start().equals(end())
                    && found.end().equals(content.end().orEntryId(found.end().entryId()))) {
                return found;
            }
        }
        throw new BrokenChainException.OtherWriter(chain.directory());
    }

    private Increment write(Location next, Content content) throws IOException {
        requireFiles();
        if (chain.resumedAfter() != null
                && chain.writtenIndex() < 0
                && next.localPath().isEmpty()) {
            Chain.markResumed(new Increment(next));
        }
        attempted = true;
        Overwrites.Write<Increment> write = file -> {
            try (Increment.Writer out = new Increment.Writer(file, end(), content.exact(), directory::requireSpace)) {
                content.entries().appendTo(out);
                return out.publish(clusterId, content.inSync(), file.equals(next));
            }
        };
        // An idle member rewrites one empty increment instead of adding files.
        if (previous != null
                && previous.start().equals(content.end())
                && previous.inSync().from() == content.inSync().from()) {
            return directory.overwrites().write(previous.file(), next, write);
        }
        return write.to(next);
    }

    private void requireFiles() throws IOException {
        boolean deleted = previous == null
                ? chain.directory().localPath().isPresent() && directory.isDeleted(chain.directory())
                : directory.isDeleted(previous.file());
        if (deleted || chain.hasLostSnapshot(directory)) {
            throw new BrokenChainException("files were deleted from " + chain.directory());
        }
    }
}
