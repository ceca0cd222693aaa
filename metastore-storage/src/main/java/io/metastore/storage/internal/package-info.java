/** File system helpers. Not API. */
@NullMarked
package io.metastore.storage.internal;

import org.jspecify.annotations.NullMarked;
