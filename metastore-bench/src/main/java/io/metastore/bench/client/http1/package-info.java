/** A minimal HTTP/1.1 connection for the JSON gateway. */
@NullMarked
package io.metastore.bench.client.http1;

import org.jspecify.annotations.NullMarked;
