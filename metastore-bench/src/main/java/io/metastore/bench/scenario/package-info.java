/** The workloads that make up the report's rows, and the profiles that size them. */
@NullMarked
package io.metastore.bench.scenario;

import org.jspecify.annotations.NullMarked;
