/** The typed client, in process or remote. Start with {@link io.metastore.embedded.client.MetaStoreClient}. */
@NullMarked
package io.metastore.embedded.client;

import org.jspecify.annotations.NullMarked;
