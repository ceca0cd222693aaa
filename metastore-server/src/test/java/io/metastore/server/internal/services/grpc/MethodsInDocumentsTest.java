package io.metastore.server.internal.services.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.metastore.server.internal.services.grpc.auth.AccessRuleTest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class MethodsInDocumentsTest {
    private static final Pattern METHODS = Pattern.compile("\\| `[A-Z]\\w+/\\w+`.*");
    private static final Pattern WORD = Pattern.compile("`([^`]+)`");

    /** Checks that the compatibility tables cover every method and request option. */
    @Test
    void compatibilityPageCoversEveryOptionOfEveryMethod() throws Exception {
        Map<String, List<String>> documented = new TreeMap<>();
        for (String line : Files.readAllLines(Path.of("src/test/README.md"))) {
            if (METHODS.matcher(line).matches()) {
                String[] cells = line.split("\\|", -1);
                for (String method : words(cells[1])) {
                    documented
                            .computeIfAbsent(method, none -> new ArrayList<>())
                            .addAll(words(cells[2]));
                }
            }
        }
        documented.values().forEach(options -> options.sort(Comparator.naturalOrder()));

        assertThat(documented).containsExactlyEntriesOf(options());
    }

    private static List<String> words(String cell) {
        return WORD.matcher(cell)
                .results()
                .map((MatchResult word) -> word.group(1))
                .toList();
    }

    private static TreeMap<String, List<String>> options() throws Exception {
        Map<String, Descriptor> requests = new TreeMap<>();
        for (MethodDescriptor<?, ?> method : AccessRuleTest.methods()) {
            if (method.getFullMethodName().matches("(etcdserverpb|v3lockpb|v3electionpb|grpc\\.health\\.v1)\\..*")) {
                requests.put(
                        method.getFullMethodName().replaceAll(".*\\.", ""),
                        ((Message) ((PrototypeMarshaller<?>) method.getRequestMarshaller()).getMessagePrototype())
                                .getDescriptorForType());
            }
        }
        TreeMap<String, List<String>> options = new TreeMap<>();
        requests.forEach((method, request) -> {
            Set<String> names = new TreeSet<>();
            addOptions(request, names, new HashSet<>(requests.values()));
            options.put(method, List.copyOf(names));
        });
        return options;
    }

    /** Includes the fields of nested messages, unless these are requests themselves. */
    private static void addOptions(Descriptor message, Set<String> names, Set<Descriptor> requests) {
        for (FieldDescriptor field : message.getFields()) {
            names.add(field.getName());
            if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE && !requests.contains(field.getMessageType())) {
                addOptions(field.getMessageType(), names, requests);
            }
        }
    }
}
