/**
 * Replicated leases, their attached keys, and the expiry queue.
 */
@NullMarked
package io.metastore.storage.lease;

import org.jspecify.annotations.NullMarked;
