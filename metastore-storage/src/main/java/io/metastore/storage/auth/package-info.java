/**
 * Replicated users, roles and permissions, stored in the {@code auth} column family. Passwords are
 * not verified here.
 */
@NullMarked
package io.metastore.storage.auth;

import org.jspecify.annotations.NullMarked;
