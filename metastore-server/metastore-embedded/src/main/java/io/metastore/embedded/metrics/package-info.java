/** Publishes the metrics of a member or a remote client in the application's registry. */
@NullMarked
package io.metastore.embedded.metrics;

import org.jspecify.annotations.NullMarked;
