package io.metastore.server.internal.features.console;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.base.Ascii;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonPrimitive;
import com.google.gson.JsonSerializer;
import com.google.gson.LongSerializationPolicy;
import io.grpc.Status;
import io.metastore.server.internal.features.diagnostics.sampling.Traffic;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.auth.Logouts;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyBrowser;
import io.metastore.storage.mvcc.KeyRange;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Authenticates and dispatches the logout and the read-only queries that the etcd API lacks. Queries read this member's local state. */
final class Queries {
    private static final int CHILDREN_PER_PAGE = 100;
    private static final int MAX_SEARCH_BYTES = 256;
    private static final Gson JSON = new GsonBuilder()
            .setLongSerializationPolicy(LongSerializationPolicy.STRING)
            .registerTypeAdapter(Key.class, (JsonSerializer<Key>) (key, type, context) ->
                    new JsonPrimitive(Base64.getEncoder().encodeToString(key.bytes())))
            .create();

    record Session(
            boolean authEnabled,
            String user,
            boolean admin,
            boolean readOnly,
            boolean mayWrite,
            boolean hasLeader,
            Viewer.@Nullable Scope readable) {}

    record Logout(boolean ended) {}

    record KeyInfo(boolean writable, long modRevision, long deletionRevision) {}

    private final Replica replica;
    private final Access access;
    private final Logouts logouts;
    private final Executor executor;
    private final KeyBrowser keys;
    private final OverviewQuery overview;
    private final LeaseQuery leases;
    private final @Nullable Traffic traffic;
    private final boolean readOnly;

    Queries(Console.Sources sources, Access access, Logouts logouts, Executor executor, boolean readOnly) {
        this.readOnly = readOnly;
        this.replica = sources.replica();
        this.access = access;
        this.logouts = logouts;
        this.executor = executor;
        this.keys = new KeyBrowser(sources.replica().state().store());
        this.overview = new OverviewQuery(sources.replica(), sources.peers(), sources.scrapes(), executor);
        this.leases = new LeaseQuery(sources.replica().state(), sources.leases());
        this.traffic = sources.traffic();
    }

    /** Returns the result as JSON. */
    CompletableFuture<String> run(String name, String body, @Nullable String authorization) {
        if (name.equals("logout")) {
            return logouts.logOut(authorization).thenApply(ended -> JSON.toJson(new Logout(ended)));
        }
        Viewer viewer = Viewer.authenticate(access, authorization);
        return completedFuture(body)
                .thenComposeAsync(json -> dispatch(name, new QueryArguments(json), viewer), executor)
                .thenApply(result -> {
                    access.requireUnchangedSince(viewer.auth());
                    return JSON.toJson(result);
                });
    }

    private CompletableFuture<?> dispatch(String name, QueryArguments arguments, Viewer viewer) {
        return switch (name) {
            case "session" -> completedFuture(session(viewer));
            case "overview" -> overview.read(viewer);
            case "children" ->
                completedFuture(keys.list(
                        arguments.key("prefix"),
                        arguments.key("delimiter"),
                        arguments.key("from"),
                        CHILDREN_PER_PAGE,
                        viewer.readableRanges()));
            case "search" -> completedFuture(search(arguments, viewer));
            case "search-deleted" -> completedFuture(searchDeleted(arguments, viewer));
            case "key" -> completedFuture(keyInfo(arguments.key("key"), arguments.int64("revision"), viewer));
            case "exist" -> completedFuture(exist(arguments.keys("keys"), viewer));
            case "skips" -> completedFuture(replica.state().store().gaps());
            case "leases" -> leases.list(arguments.int64("from"), lowerCase(arguments.key("text")), viewer);
            case "lease-keys" -> completedFuture(leases.keys(arguments.int64("id"), arguments.key("from"), viewer));
            case "traffic" -> completedFuture(TrafficQuery.read(traffic, viewer));
            default -> throw Status.NOT_FOUND.withDescription("Not Found").asRuntimeException();
        };
    }

    private Session session(Viewer viewer) {
        String user = viewer.caller().user();
        return new Session(
                viewer.auth().enabled(),
                user,
                viewer.isAdmin(),
                readOnly,
                !readOnly && viewer.auth().mayWriteAny(user),
                replica.raft().leadership().hasLeader(),
                viewer.firstReadable());
    }

    private KeyBrowser.Matches search(QueryArguments arguments, Viewer viewer) {
        return keys.search(
                arguments.key("prefix"),
                nameFilter(arguments, 1),
                arguments.key("from"),
                CHILDREN_PER_PAGE,
                viewer.readableRanges());
    }

    private KeyBrowser.Matches searchDeleted(QueryArguments arguments, Viewer viewer) {
        return keys.searchDeleted(
                arguments.key("prefix"),
                nameFilter(arguments, 0),
                arguments.key("from"),
                CHILDREN_PER_PAGE,
                viewer.readableRanges());
    }

    private static Predicate<Key> nameFilter(QueryArguments arguments, int minBytes) {
        String text = lowerCase(arguments.key("text"));
        if (text.length() < minBytes || text.length() > MAX_SEARCH_BYTES) {
            throw Status.INVALID_ARGUMENT
                    .withDescription("the search text must have " + minBytes + " to " + MAX_SEARCH_BYTES + " bytes")
                    .asRuntimeException();
        }
        return key -> lowerCase(key).contains(text);
    }

    /** One character per byte, since keys need not be UTF-8. */
    private static String lowerCase(Key key) {
        return Ascii.toLowerCase(new String(key.bytes(), ISO_8859_1));
    }

    /** An unreadable key counts as absent. */
    private List<Boolean> exist(List<Key> names, Viewer viewer) {
        return names.stream()
                .map(key ->
                        viewer.auth().mayRead(viewer.caller().user(), KeyRange.ofKey(key)) && keys.modRevision(key) > 0)
                .toList();
    }

    private KeyInfo keyInfo(Key key, long revision, Viewer viewer) {
        KeyRange range = KeyRange.ofKey(key);
        Access.require(viewer.auth().refusalToRead(viewer.caller(), range));
        return new KeyInfo(
                !readOnly && viewer.auth().refusalToWrite(viewer.caller(), range) == null,
                keys.modRevision(key),
                keys.deletionRevision(key, revision));
    }
}
