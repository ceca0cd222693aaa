/** Limits for the YAML parser. Not API. */
@NullMarked
package io.metastore.internal.yaml;

import org.jspecify.annotations.NullMarked;
