/** Runs a transaction's function, and commits its writes exactly once. */
@NullMarked
package io.metastore.embedded.internal.transactions;

import org.jspecify.annotations.NullMarked;
