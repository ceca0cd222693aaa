/** Grants, renews and revokes leases. */
@NullMarked
package io.metastore.embedded.internal.leases;

import org.jspecify.annotations.NullMarked;
