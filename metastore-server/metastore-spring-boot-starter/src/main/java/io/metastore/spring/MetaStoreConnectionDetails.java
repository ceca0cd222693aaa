package io.metastore.spring;

import io.metastore.embedded.client.Credentials;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;

/** A bean that selects a remote cluster. It replaces the properties of the store, its TLS and the login. */
public interface MetaStoreConnectionDetails extends ConnectionDetails {
    /** Returns the cluster's client URLs. */
    List<String> getEndpoints();

    /** Returns the client's login, or null for none. */
    default @Nullable Credentials getCredentials() {
        return null;
    }
}
