/** The exception of a failed start, under its documented name. The data directory is in {@code internal.base.data}. */
@NullMarked
package io.metastore.server.data;

import org.jspecify.annotations.NullMarked;
