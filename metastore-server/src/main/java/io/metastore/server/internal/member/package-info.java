/**
 * A member's life. This package has the types that its jobs share: read {@code BootstrapStep} and {@code MemberReport} first.
 *
 * <ul>
 *   <li>{@code founding}: whether a server resumes, founds a cluster or joins one.
 *   <li>{@code copies}: whether a server with data is the member, or a copy of it.
 *   <li>{@code timeline}: the timeline's ID, forces, and two clusters that meet. Stored and wire names say "history".
 *   <li>{@code running}: when a running member exits or refuses writes.
 *   <li>{@code peers}: the peer port, the cluster key and the peer secret.
 *   <li>{@code startup} runs the phases of a start and connects all components. {@code metrics} binds them to metric names.
 * </ul>
 *
 * <p>The rules do no I/O, so that {@code BootstrapSimulationTest} can run them, and drivers carry out their steps. {@code
 * docs/internals/membership.md} explains how the rules work together.
 */
@NullMarked
package io.metastore.server.internal.member;

import org.jspecify.annotations.NullMarked;
