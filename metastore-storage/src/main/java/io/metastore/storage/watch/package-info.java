/**
 * Watch event delivery: live from the apply thread, or by catch-up from history.
 */
@NullMarked
package io.metastore.storage.watch;

import org.jspecify.annotations.NullMarked;
