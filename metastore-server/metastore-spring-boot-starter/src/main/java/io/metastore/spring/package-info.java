/** The Spring Boot starter. {@link io.metastore.spring.MetaStoreProperties} selects an embedded member or a remote cluster. */
@NullMarked
package io.metastore.spring;

import org.jspecify.annotations.NullMarked;
