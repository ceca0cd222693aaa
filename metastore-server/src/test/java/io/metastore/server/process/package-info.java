/**
 * Tests that run the packaged server as a separate process and inject faults: kills, power cuts and corrupt files.
 * The {@code compat} tests share these fixtures.
 */
@NullMarked
package io.metastore.server.process;

import org.jspecify.annotations.NullMarked;
