package io.metastore.storage.state;

import java.util.List;

/**
 * The commands in one log entry.
 * @param memberId the member that received them and responds to their clients
 * @param sequence that member's sequence number for the first command; the rest are consecutive
 */
public record EntryCommands(long memberId, long sequence, List<Command> commands) {
    public EntryCommands {
        commands = List.copyOf(commands);
    }
}
