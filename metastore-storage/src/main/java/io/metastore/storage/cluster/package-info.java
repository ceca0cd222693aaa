/**
 * Replicated cluster metadata: members, versions and alarms.
 */
@NullMarked
package io.metastore.storage.cluster;

import org.jspecify.annotations.NullMarked;
