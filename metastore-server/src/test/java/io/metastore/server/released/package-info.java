/** Fails the build when a change breaks a released Java type, flag, route or data directory. */
package io.metastore.server.released;
