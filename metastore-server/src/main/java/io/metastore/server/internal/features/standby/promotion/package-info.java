/**
 * Makes the standby writable. {@code Promoter} runs a {@code Switchover}, which raises the fence. {@code SourceSearch}
 * looks for a source that is said to be lost.
 */
@NullMarked
package io.metastore.server.internal.features.standby.promotion;

import org.jspecify.annotations.NullMarked;
