/** The {@code report} command: records results and renders them as Markdown, HTML and charts. */
@NullMarked
package io.metastore.bench.report;

import org.jspecify.annotations.NullMarked;
