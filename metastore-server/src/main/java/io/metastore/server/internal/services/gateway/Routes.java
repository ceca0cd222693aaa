package io.metastore.server.internal.services.gateway;

import com.google.api.AnnotationsProto;
import com.google.api.HttpRule;
import com.google.protobuf.Descriptors;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.ElectionGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LockGrpc;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.server.internal.services.grpc.wire.RawBytes;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Maps paths to methods according to the {@code google.api.http} annotations of etcd's services.
 */
final class Routes {
    private static final List<ServiceDescriptor> SERVICES = List.of(
            KVGrpc.getServiceDescriptor(),
            WatchGrpc.getServiceDescriptor(),
            LeaseGrpc.getServiceDescriptor(),
            ClusterGrpc.getServiceDescriptor(),
            MaintenanceGrpc.getServiceDescriptor(),
            AuthGrpc.getServiceDescriptor(),
            LockGrpc.getServiceDescriptor(),
            ElectionGrpc.getServiceDescriptor());

    /** Passes a response on unparsed, so that its size is known before parsing. */
    private static final MethodDescriptor.Marshaller<InputStream> UNREAD = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(InputStream encoded) {
            return encoded;
        }

        @Override
        public InputStream parse(InputStream encoded) {
            return encoded;
        }
    };

    /**
     * A method and its message types.
     *
     * @param answer an empty response
     */
    record Route(
            MethodDescriptor<byte[], InputStream> method, Message answer, MessageShape request, MessageShape response) {
        boolean clientStreams() {
            return !method.getType().clientSendsOneMessage();
        }

        boolean serverStreams() {
            return !method.getType().serverSendsOneMessage();
        }
    }

    /** Initializes the routes on first use. */
    private static final class Etcd {
        private static final Routes ROUTES = buildRoutes();
    }

    private final Map<String, Route> byPath;

    private Routes(Map<String, Route> byPath) {
        this.byPath = Map.copyOf(byPath);
    }

    /** Returns the routes of all services. The first call is slow, because it reads every message descriptor. */
    static Routes ofEtcd() {
        return Etcd.ROUTES;
    }

    /** @throws IllegalStateException if an annotation uses a feature that the gateway does not support */
    private static Routes buildRoutes() {
        MessageShape.Shapes shapes = new MessageShape.Shapes();
        Map<String, Route> byPath = new HashMap<>();
        for (ServiceDescriptor service : SERVICES) {
            for (MethodDescriptor<?, ?> method : service.getMethods()) {
                List<String> paths = pathsOf(method);
                if (!paths.isEmpty()) {
                    Route route = route(method, shapes);
                    paths.forEach(path -> byPath.put(path, route));
                }
            }
        }
        return new Routes(byPath);
    }

    /** Returns null for an unknown path. */
    @Nullable
    Route at(String path) {
        return byPath.get(path);
    }

    Set<String> paths() {
        return byPath.keySet();
    }

    private static List<String> pathsOf(MethodDescriptor<?, ?> method) {
        Descriptors.MethodDescriptor proto = protoOf(method);
        if (!proto.getOptions().hasExtension(AnnotationsProto.http)) {
            return List.of();
        }
        HttpRule rule = proto.getOptions().getExtension(AnnotationsProto.http);
        List<String> paths = new ArrayList<>();
        paths.add(pathOf(rule));
        rule.getAdditionalBindingsList().forEach(binding -> paths.add(pathOf(binding)));
        return List.copyOf(paths);
    }

    /** All of etcd's rules are of one kind: a fixed path, POST, and the whole request as body. */
    private static String pathOf(HttpRule rule) {
        if (!rule.hasPost() || !rule.getBody().equals("*") || rule.getPost().contains("{")) {
            throw new IllegalStateException("the gateway cannot serve the rule " + rule);
        }
        return rule.getPost();
    }

    private static Descriptors.MethodDescriptor protoOf(MethodDescriptor<?, ?> method) {
        if (method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier supplier) {
            return supplier.getMethodDescriptor();
        }
        throw new IllegalStateException(method.getFullMethodName() + " has no descriptor");
    }

    private static Route route(MethodDescriptor<?, ?> method, MessageShape.Shapes shapes) {
        @SuppressWarnings("unchecked") // generated methods use protobuf messages
        MethodDescriptor<Message, Message> typed = (MethodDescriptor<Message, Message>) method;
        if (!(typed.getResponseMarshaller() instanceof MethodDescriptor.PrototypeMarshaller<Message> answers)
                || answers.getMessagePrototype() == null) {
            throw new IllegalStateException(method.getFullMethodName() + " has no prototype");
        }
        Descriptors.MethodDescriptor proto = protoOf(method);
        return new Route(
                typed.toBuilder(RawBytes.MARSHALLER, UNREAD).build(),
                answers.getMessagePrototype(),
                shapes.of(proto.getInputType()),
                shapes.of(proto.getOutputType()));
    }
}
