/** The standby's login to its source, and the explanation of a rejected password. */
@NullMarked
package io.metastore.server.internal.features.standby.login;

import org.jspecify.annotations.NullMarked;
