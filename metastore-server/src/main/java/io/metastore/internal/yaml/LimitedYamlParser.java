package io.metastore.internal.yaml;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.common.Anchor;
import org.snakeyaml.engine.v2.events.AliasEvent;
import org.snakeyaml.engine.v2.events.CollectionEndEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.NodeEvent;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.parser.ParserImpl;
import org.snakeyaml.engine.v2.scanner.StreamReader;

/** Checks nesting and size before the recursive composer builds a node. An alias counts as the value that it repeats. */
public final class LimitedYamlParser extends ParserImpl {
    public static final int MAX_DEPTH = 32;
    private static final int MAX_NODES = 100_000;
    private static final int MAX_CHARACTERS = 1 << 20;
    private static final int MAX_SCALAR_CHARACTERS = 64 << 10;

    /** The file may be valid YAML, but is past a limit. */
    public static final class LimitException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private LimitException(String message) {
            super(message);
        }
    }

    private record Size(int nodes, int characters) {}

    private record Open(NodeEvent start, Size before) {}

    private final Deque<Open> open = new ArrayDeque<>();
    private final Map<Anchor, Size> anchors = new HashMap<>();
    private Size total = new Size(0, 0);

    public LimitedYamlParser(LoadSettings settings, StreamReader reader) {
        super(settings, reader);
    }

    @Override
    public Event next() {
        Event event = super.next();
        if (event instanceof AliasEvent alias) {
            add(event, anchors.getOrDefault(alias.getAlias(), new Size(1, 0)));
        } else if (event instanceof ScalarEvent scalar) {
            Size size = new Size(1, scalar.getValue().length());
            require(event, size.characters(), MAX_SCALAR_CHARACTERS, "characters in one value");
            add(event, size);
            scalar.getAnchor().ifPresent(anchor -> anchors.put(anchor, size));
        } else if (event instanceof CollectionStartEvent start) {
            open.push(new Open(start, total));
            require(event, open.size(), MAX_DEPTH, "levels of nesting");
            add(event, new Size(1, 0));
        } else if (event instanceof CollectionEndEvent) {
            Open ended = open.pop();
            Size size = new Size(
                    total.nodes() - ended.before().nodes(),
                    total.characters() - ended.before().characters());
            ended.start().getAnchor().ifPresent(anchor -> anchors.put(anchor, size));
        }
        return event;
    }

    private void add(Event event, Size size) {
        total = new Size(total.nodes() + size.nodes(), total.characters() + size.characters());
        require(event, total.nodes(), MAX_NODES, "keys and values, with aliases expanded");
        require(event, total.characters(), MAX_CHARACTERS, "characters, with aliases expanded");
    }

    private static void require(Event event, int found, int limit, String what) {
        if (found > limit) {
            int line = event.getStartMark().map(mark -> mark.getLine() + 1).orElse(1);
            throw new LimitException("line " + line + ": configuration file exceeds " + limit + " " + what);
        }
    }
}
