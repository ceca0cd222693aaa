/**
 * Backup to and restore from etcd's snapshot format.
 */
@NullMarked
package io.metastore.storage.backup;

import org.jspecify.annotations.NullMarked;
