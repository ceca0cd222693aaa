package io.metastore.bench.client.http2;

/** The server violated the protocol or used a feature that this client lacks. Closes the connection. */
final class Http2Exception extends RuntimeException {
    Http2Exception(String message) {
        super(message);
    }
}
