/** Sends requests and opens streams, on the threads that all clients of a member or connection share. */
@NullMarked
package io.metastore.embedded.internal.calls;

import org.jspecify.annotations.NullMarked;
