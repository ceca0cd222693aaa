/** Orders the work of clients by its cost, and fairly between connections. */
@NullMarked
package io.metastore.server.scheduler;

import org.jspecify.annotations.NullMarked;
