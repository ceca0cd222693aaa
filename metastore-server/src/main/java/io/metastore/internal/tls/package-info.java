/**
 * Reads and verifies certificates for the server, the subcommands and the remote client. It depends on no server code. Not
 * API: it can change in any release.
 */
@NullMarked
package io.metastore.internal.tls;

import org.jspecify.annotations.NullMarked;
