package io.metastore.server.compat.differential;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.Status;
import java.util.List;
import java.util.stream.Collectors;

/** A server's complete response to one call: its messages in order and its final status. */
record RpcResult(List<Message> messages, Status.Code code, String text) {

    RpcResult {
        messages = List.copyOf(messages);
    }

    static RpcResult of(List<Message> messages, Status status) {
        String text = status.getDescription() == null ? "" : status.getDescription();
        return new RpcResult(messages, status.getCode(), text);
    }

    boolean isOk() {
        return code == Status.Code.OK;
    }

    RpcResult withMessages(List<Message> others) {
        return new RpcResult(others, code, text);
    }

    /** Returns the only response message of a successful call. */
    <T extends Message> T message(Class<T> type) {
        return type.cast(messages.get(messages.size() - 1));
    }

    @Override
    public String toString() {
        String rendered = messages.stream()
                .map(message -> "{"
                        + TextFormat.printer()
                                .emittingSingleLine(true)
                                .printToString(message)
                                .strip() + "}")
                .collect(Collectors.joining(" "));
        return Rpc.abbreviate(rendered) + (isOk() ? "" : " " + code + " \"" + text + "\"");
    }
}
