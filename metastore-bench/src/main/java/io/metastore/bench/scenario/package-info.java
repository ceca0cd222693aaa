/** The scenario list: the data that each benchmark row needs, its requests and the responses that it expects. */
@NullMarked
package io.metastore.bench.scenario;

import org.jspecify.annotations.NullMarked;
