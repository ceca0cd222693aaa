package io.metastore.raft.internal.runtime;

import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * What the barrier stands on. Never called with the barrier's lock held: raft takes locks of its own to answer, and tells
 * outcomes while it holds them.
 */
public interface ReadIndexSource {

    /** Whether no one else can have agreed on anything that is not applied here. */
    boolean passesAtOnce();

    /** Asks a quorum for the committed index; one of the two is told, on any thread, perhaps at once. */
    void findIndex(LongConsumer found, Consumer<String> failed);

    long appliedIndex();

    /** Whether this member leads, as raft itself knows: the apply thread may hear late that a lead is lost. */
    boolean leads();
}
