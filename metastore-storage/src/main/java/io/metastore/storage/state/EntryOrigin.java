package io.metastore.storage.state;

/**
 * The origin of a log entry.
 * @param memberId the member that received its commands and responds to their clients
 * @param sequence that member's sequence number for the first command
 */
public record EntryOrigin(long memberId, long sequence) {}
