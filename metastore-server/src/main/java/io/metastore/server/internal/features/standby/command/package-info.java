/** The {@code metastore standby} command, which is a client of the standby service. */
@NullMarked
package io.metastore.server.internal.features.standby.command;

import org.jspecify.annotations.NullMarked;
