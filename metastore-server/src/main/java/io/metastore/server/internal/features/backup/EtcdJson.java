package io.metastore.server.internal.features.backup;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.metastore.storage.cluster.Member;
import java.util.List;

/** Reads etcd's JSON records, in which an empty value may be missing or null. Malformed input throws a RuntimeException. */
public record EtcdJson(JsonObject json) {
    public static EtcdJson parse(String text) {
        return new EtcdJson(
                text.isEmpty() ? new JsonObject() : JsonParser.parseString(text).getAsJsonObject());
    }

    public EtcdJson object(String field) {
        return new EtcdJson(has(field) ? json.getAsJsonObject(field) : new JsonObject());
    }

    public String text(String field) {
        return has(field) ? json.get(field).getAsString() : "";
    }

    public List<String> texts(String field) {
        return has(field)
                ? json.getAsJsonArray(field).asList().stream()
                        .map(JsonElement::getAsString)
                        .toList()
                : List.of();
    }

    public boolean flag(String field) {
        return has(field) && json.get(field).getAsBoolean();
    }

    /** Omits the client URLs, which would mark the member as having served in the new cluster. */
    public Member member(long id) {
        return new Member(id, text("name"), texts("peerURLs"), List.of(), flag("isLearner"));
    }

    private boolean has(String field) {
        return json.has(field) && !json.get(field).isJsonNull();
    }
}
