/** Tests of TLS ports with all kinds of clients. */
@NullMarked
package io.metastore.server.tls;

import org.jspecify.annotations.NullMarked;
