/** Implementation classes. They are not API and can change in any release. */
@NullMarked
package io.metastore.embedded.internal;

import org.jspecify.annotations.NullMarked;
