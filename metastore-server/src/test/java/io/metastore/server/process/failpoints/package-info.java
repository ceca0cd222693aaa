/**
 * Named places in the server at which a test can have a thread stand still, to end the process just there. They are woven into
 * the packaged server as it starts, which itself has nothing of them.
 */
@NullMarked
package io.metastore.server.process.failpoints;

import org.jspecify.annotations.NullMarked;
