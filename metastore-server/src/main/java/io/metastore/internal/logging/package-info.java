/** Logging rules that the standalone server and the embedded library share. Not API. */
@NullMarked
package io.metastore.internal.logging;

import org.jspecify.annotations.NullMarked;
