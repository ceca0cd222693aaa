package io.metastore.embedded.client;

import java.net.URI;
import java.util.List;

/**
 * An entry of the member list.
 *
 * @param name empty if the member was added and has not started yet
 * @param clientUrls the advertised URLs; an embedded member without a client port has one with port 0
 */
public record ClusterMember(long id, String name, List<URI> peerUrls, List<URI> clientUrls, boolean learner) {
    public ClusterMember {
        peerUrls = List.copyOf(peerUrls);
        clientUrls = List.copyOf(clientUrls);
    }
}
