package io.metastore.server.internal.features.standby.following;

import io.metastore.server.internal.features.standby.source.SourceAddresses;

/** The parts of a standby member's data directory that are not replicated. */
public record LocalFiles(LocalSpace space, PreviousStates previous, SourceAddresses addresses) {}
