/** The {@code smoke} command. */
@NullMarked
package io.metastore.bench.smoke;

import org.jspecify.annotations.NullMarked;
