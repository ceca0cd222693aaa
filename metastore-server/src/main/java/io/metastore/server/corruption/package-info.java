/**
 * Corruption detection: compares the members' KV hashes and raises the CORRUPT alarm on a mismatch.
 */
@NullMarked
package io.metastore.server.corruption;

import org.jspecify.annotations.NullMarked;
