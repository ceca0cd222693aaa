package io.metastore.server.internal.services.http;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Serves the MetaStore-specific endpoints under {@value #PATH_PREFIX}.
 */
public interface Reports {
    String PATH_PREFIX = "/metastore/";

    /** Lets a client use any host name. A web page cannot send it, because browsers reserve the prefix. */
    String CLIENT_HEADER = "Sec-MetaStore-Client";

    /**
     * An HTTP response.
     */
    record Answer(int status, String contentType, String body) {}

    /**
     * Returns the response. The future never fails. The caller is an event loop, so slow work must
     * run elsewhere.
     * @param authorization the token in the Authorization header; null if absent
     * @param certifiedName the user that the client's verified certificate names; null if there is none
     */
    CompletableFuture<Answer> answer(
            String path,
            Map<String, List<String>> parameters,
            @Nullable String authorization,
            @Nullable String certifiedName);
}
