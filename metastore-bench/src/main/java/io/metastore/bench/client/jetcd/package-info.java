/** The stock client, jetcd. */
@NullMarked
package io.metastore.bench.client.jetcd;

import org.jspecify.annotations.NullMarked;
