/**
 * Line-oriented log files for operators.
 */
@NullMarked
package io.metastore.server.files;

import org.jspecify.annotations.NullMarked;
