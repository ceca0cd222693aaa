/**
 * The bbolt file format of etcd's databases and snapshots: a writer that streams a file from sorted
 * entries, and a validating reader. Bucket contents are opaque here.
 */
@NullMarked
package io.metastore.storage.bolt;

import org.jspecify.annotations.NullMarked;
