/** The in-process client of an embedded member. Start with {@link io.metastore.embedded.client.MetaStoreClient}. */
@NullMarked
package io.metastore.embedded.client;

import org.jspecify.annotations.NullMarked;
