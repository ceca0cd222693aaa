/**
 * Founding and joining. Read {@code BootstrapMachine} first: it decides, and {@code BootstrapDriver} acts. On the leader, {@code
 * JoinRule} decides and {@code JoinRequests} acts.
 */
@NullMarked
package io.metastore.server.internal.member.founding;

import org.jspecify.annotations.NullMarked;
