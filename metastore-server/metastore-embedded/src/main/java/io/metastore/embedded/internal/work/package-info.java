/** The life cycle that workers and periodic tasks share. Start with {@code Runs}. */
@NullMarked
package io.metastore.embedded.internal.work;

import org.jspecify.annotations.NullMarked;
