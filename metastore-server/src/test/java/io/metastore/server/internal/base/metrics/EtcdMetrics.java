package io.metastore.server.internal.base.metrics;

import io.metastore.server.internal.base.metrics.Scrape.Family;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** etcd's metric families, and the differences that docs/reference/compatibility.md lists. */
public final class EtcdMetrics {
    private static final String DIFFERENT = "| Metric | Difference |";
    private static final String ABSENT = "| Absent metric | Reason |";

    private static final Pattern NAME = Pattern.compile("`([a-z_*{},]+)`");

    private EtcdMetrics() {}

    /**
     * Returns the families of etcd 3.7.3 with {@code --metrics=extensive}, scraped from clusters of one and three
     * members after all kinds of calls. Those for alarms, failures and peer snapshots did not appear, and come from
     * etcd's source code.
     */
    public static Map<String, Family> families() throws Exception {
        Map<String, Family> families = new TreeMap<>();
        try (InputStream list =
                Objects.requireNonNull(EtcdMetrics.class.getResourceAsStream("/metrics/etcd-3.7.3.txt"))) {
            new String(list.readAllBytes(), StandardCharsets.UTF_8).lines().forEach(line -> {
                String[] fields = line.split(" ");
                families.put(fields[0], new Family(fields[1], new TreeSet<>(set(fields[2])), set(fields[3])));
            });
        }
        return families;
    }

    private static Set<String> set(String list) {
        return list.equals("-") ? new LinkedHashSet<>() : new LinkedHashSet<>(List.of(list.split(",")));
    }

    /** Returns whether the family describes peers, and so is absent from a single-member cluster. */
    public static boolean isAboutPeers(String name) {
        return name.startsWith("etcd_network_")
                && !name.startsWith("etcd_network_client_")
                && !name.equals("etcd_network_known_peers");
    }

    /** The families documented as not exported. */
    static List<Pattern> absent() throws Exception {
        return namesIn(ABSENT);
    }

    /** The families documented as having a different meaning. */
    static List<Pattern> different() throws Exception {
        return namesIn(DIFFERENT);
    }

    /** Returns etcd's metric families that are documented as neither absent nor different. */
    static Set<String> same() throws Exception {
        Set<String> names = new TreeSet<>(families().keySet());
        absent().forEach(pattern -> names.removeIf(pattern.asMatchPredicate()));
        different().forEach(pattern -> names.removeIf(pattern.asMatchPredicate()));
        return names;
    }

    /** Reads the first column of a table, whose names use shell wildcards and braces. */
    private static List<Pattern> namesIn(String table) throws Exception {
        List<Pattern> names = new ArrayList<>();
        boolean inTable = false;
        for (String line : Files.readAllLines(Path.of("../docs/reference/compatibility.md"))) {
            inTable = line.equals(table) || (inTable && line.startsWith("|"));
            int end = line.indexOf(" | ");
            if (inTable && line.startsWith("| `")) {
                Matcher name = NAME.matcher(line.substring(0, end));
                while (name.find()) {
                    names.add(Pattern.compile(name.group(1)
                            .replace("*", ".*")
                            .replace('{', '(')
                            .replace(',', '|')
                            .replace('}', ')')));
                }
            }
        }
        return names;
    }

    public static boolean isAbsent(String name) throws Exception {
        return absent().stream().anyMatch(pattern -> pattern.matcher(name).matches());
    }
}
