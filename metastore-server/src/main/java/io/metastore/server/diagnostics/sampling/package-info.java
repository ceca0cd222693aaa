/** Which keys and clients are busiest, from a sample of the requests. */
@NullMarked
package io.metastore.server.diagnostics.sampling;

import org.jspecify.annotations.NullMarked;
