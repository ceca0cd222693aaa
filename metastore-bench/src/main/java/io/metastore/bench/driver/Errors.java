package io.metastore.bench.driver;

import java.util.Map;
import java.util.TreeMap;

/** Error counts by code and by message. Not thread-safe. */
public final class Errors {
    /** The code for a response that failed its check. */
    static final String WRONG_RESPONSE = "WRONG_ANSWER";

    private static final int MAX_TEXTS = 20;

    private final Map<String, Long> byCode = new TreeMap<>();
    private final Map<String, Long> byText = new TreeMap<>();
    private long total;

    public void add(String code, String text) {
        total++;
        byCode.merge(code, 1L, Long::sum);
        String line = code + ": " + text;
        if (byText.size() < MAX_TEXTS || byText.containsKey(line)) {
            byText.merge(line, 1L, Long::sum);
        }
    }

    public void addAll(Errors more) {
        total += more.total;
        more.byCode.forEach((code, count) -> byCode.merge(code, count, Long::sum));
        more.byText.forEach((text, count) -> byText.merge(text, count, Long::sum));
    }

    public long total() {
        return total;
    }

    public Map<String, Long> byCode() {
        return byCode;
    }

    /** Returns the counts of the first few distinct messages. */
    public Map<String, Long> byText() {
        return byText;
    }
}
