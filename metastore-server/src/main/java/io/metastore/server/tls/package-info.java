/**
 * TLS for client and peer ports: certificate loading, reloading and client certificate checks.
 */
@NullMarked
package io.metastore.server.tls;

import org.jspecify.annotations.NullMarked;
