/** The command line: subcommands and the AOT/CDS training run. */
@NullMarked
package io.metastore.server.cli;

import org.jspecify.annotations.NullMarked;
