/** Requests, responses and the client interface, independent of how they are sent. */
@NullMarked
package io.metastore.bench.client;

import org.jspecify.annotations.NullMarked;
