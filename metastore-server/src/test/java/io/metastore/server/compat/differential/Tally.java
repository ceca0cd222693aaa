package io.metastore.server.compat.differential;

import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/** Counts a build's requests with matching responses, by service. */
final class Tally {
    private final Map<String, Integer> byService = new ConcurrentSkipListMap<>();

    /** Takes counts by full name of the method: service, slash, method. */
    void add(Map<String, Integer> calls) {
        calls.forEach(
                (method, count) -> byService.merge(method.substring(0, method.indexOf('/')), count, Integer::sum));
    }

    /** A line for each service, and one for all. */
    @Override
    public String toString() {
        StringBuilder table = new StringBuilder();
        byService.forEach((service, count) -> table.append("%9d  %s%n".formatted(count, service)));
        int all = byService.values().stream().mapToInt(Integer::intValue).sum();
        return table.append("%9d  in all".formatted(all)).toString();
    }
}
