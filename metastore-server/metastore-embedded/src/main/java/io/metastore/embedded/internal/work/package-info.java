/** The life cycle that workers, periodic tasks, latches and registrations share. Start with {@code Runs}. */
@NullMarked
package io.metastore.embedded.internal.work;

import org.jspecify.annotations.NullMarked;
