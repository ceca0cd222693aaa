/** Admits network clients' calls and requests against the memory account. */
@NullMarked
package io.metastore.server.admission;

import org.jspecify.annotations.NullMarked;
