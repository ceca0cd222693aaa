/** The {@code report} command, which runs the workloads and JMH, and fills a template. */
@NullMarked
package io.metastore.bench.report;

import org.jspecify.annotations.NullMarked;
