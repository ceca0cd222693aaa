/**
 * How many connections there may be, and who serves each, by what it begins with: TLS or not, gRPC or not. On client ports and on
 * peer ports.
 */
@NullMarked
package io.metastore.server.transport;

import org.jspecify.annotations.NullMarked;
