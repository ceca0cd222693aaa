package io.metastore.spring;

import io.metastore.embedded.RemoteBuilder;

/** A bean that changes the remote client's builder, after the properties have been applied. Several apply in their order. */
@FunctionalInterface
public interface RemoteBuilderCustomizer {
    void customize(RemoteBuilder builder);
}
