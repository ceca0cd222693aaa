package io.metastore.server.internal.replication.cluster;

import java.time.Duration;

/**
 * A member's own report of its fitness to lead.
 *
 * @param priority its {@code --leader-priority}
 * @param healthyFor for how long it has been fit without interruption; zero if it is not fit now
 * @param reachedVoters the number of other voters with which it has connections in both directions
 */
public record Candidacy(int priority, Duration healthyFor, int reachedVoters) {}
