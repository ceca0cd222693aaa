/** JSON string escaping for log lines, statistics and the printed configuration. */
@NullMarked
package io.metastore.server.json;

import org.jspecify.annotations.NullMarked;
