/**
 * The Auth service, and the authentication and authorization of every call.
 *
 * <ul>
 *   <li>A write is checked on arrival, and again at apply with the user and auth revision in its command.
 *   <li>A read is checked after the read gate, and the auth revision must be unchanged at response time.
 *   <li>A watch is checked on creation, and whenever users or roles change.
 * </ul>
 *
 * <p>Passwords are hashed before proposing, so only hashes enter the log.
 */
@NullMarked
package io.metastore.server.internal.services.grpc.auth;

import org.jspecify.annotations.NullMarked;
