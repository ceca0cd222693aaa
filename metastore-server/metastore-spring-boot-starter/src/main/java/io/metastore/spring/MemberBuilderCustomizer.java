package io.metastore.spring;

import io.metastore.embedded.MetaStore;

/** A bean that changes the embedded member's builder, after the properties have been applied. Several apply in their order. */
@FunctionalInterface
public interface MemberBuilderCustomizer {
    void customize(MetaStore.Builder builder);
}
