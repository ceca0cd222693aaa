package io.metastore.server.internal.features.backup.continuous;

import java.nio.ByteBuffer;

/** A log entry and the position after it. An entry without commands has no data. */
public record AppliedEntry(Position position, ByteBuffer data) {}
