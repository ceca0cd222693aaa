package io.metastore.bench.client.own;

import io.metastore.bench.client.Caller;
import io.metastore.bench.client.Request;
import io.metastore.bench.client.WatchListener;
import io.metastore.bench.client.WatchSpec;
import io.metastore.bench.client.http1.PostConnection;
import io.metastore.bench.client.http2.Access;
import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.client.http2.Endpoint;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** Sends puts through the JSON gateway, on one HTTP/1.1 connection for each caller. Supports no other request. */
public final class GatewayClient extends EventLoopClient {
    private final Endpoint endpoint;
    private final Access access;
    private final List<PostConnection> connections = new ArrayList<>();

    public GatewayClient(ClientEventLoop loop, Endpoint endpoint, Access access) {
        super(loop);
        this.endpoint = endpoint;
        this.access = access;
    }

    @Override
    public List<Caller> callers(int workers) {
        while (connections.size() < workers) {
            PostConnection connection = new PostConnection(endpoint, "/v3/kv/put");
            connections.add(loop.open(endpoint, access, connection, connection.ready()));
        }
        return connections.stream().limit(workers).map(GatewayClient::caller).toList();
    }

    private static Caller caller(PostConnection connection) {
        return (request, check, callback) -> connection.post(encode((Request.Put) request), callback);
    }

    private static String encode(Request.Put put) {
        Base64.Encoder base64 = Base64.getEncoder();
        return "{\"key\":\"" + base64.encodeToString(put.key()) + "\",\"value\":\"" + base64.encodeToString(put.value())
                + "\"}";
    }

    @Override
    public Runnable watch(List<WatchSpec> watchers, int streams, WatchListener listener) {
        throw new UnsupportedOperationException("the gateway client only sends puts");
    }

    @Override
    public void close() {
        run(() -> connections.forEach(PostConnection::close));
    }
}
