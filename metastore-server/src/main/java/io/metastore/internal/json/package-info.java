/** JSON string escaping for log lines, statistics and the printed configuration. */
@NullMarked
package io.metastore.internal.json;

import org.jspecify.annotations.NullMarked;
