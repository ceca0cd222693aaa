/** Shares streams among watches, and resumes them on any member. */
@NullMarked
package io.metastore.embedded.internal.watches;

import org.jspecify.annotations.NullMarked;
