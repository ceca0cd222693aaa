/**
 * The replicated state machine, which applies committed commands with one engine write per batch.
 */
@NullMarked
package io.metastore.storage.state;

import org.jspecify.annotations.NullMarked;
