/**
 * A member's life. The rules do no I/O, so that {@code BootstrapSimulationTest} can run them, and drivers carry out
 * their steps.
 *
 * <ul>
 *   <li>Founding and joining: {@code BootstrapMachine} decides and {@code BootstrapDriver} acts. On the leader, {@code
 *       JoinRule} decides and {@code JoinRequests} acts.
 *   <li>Members and copies: {@code Placement} and {@code Seating} decide, and {@code PlacementDriver} acts.
 *   <li>Forcing a new cluster: {@code ForcedCluster}.
 *   <li>Timeline IDs: {@code TimelineKeeper} decides and {@code TimelineDriver} acts.
 *   <li>Exiting and refusing writes: {@code RunningMachine} decides with {@code StopRules} and {@code RelatedClusters}, and
 *       {@code RunningDriver} acts.
 * </ul>
 *
 * <p>The rules see every server as a {@code MemberReport}.
 *
 * <p>{@code startup} runs the phases of a start and connects all components. {@code metrics} binds them to metric names.
 *
 * <p>Stored and wire names say "history" for a timeline. {@code docs/internals/membership.md} explains how
 * the rules work together.
 */
@NullMarked
package io.metastore.server.internal.member;

import org.jspecify.annotations.NullMarked;
