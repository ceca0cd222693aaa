/** Helpers for retries, futures and background tasks that the server and the client library share. Not API. */
@NullMarked
package io.metastore.internal.concurrent;

import org.jspecify.annotations.NullMarked;
