package io.metastore.server.internal.member;

import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The servers that have called recently without being admitted, and that a poll should therefore include. Thread-safe. */
public final class Callers {
    /** A member dials its peers twice a second. Members that were added later are known only by these calls. */
    public static final long LISTEN = 2_000;

    /** Exceeds a member's longest connect timeout, for which it can be dialing a former address. */
    public static final long REDIAL = 15_000;

    private final long memoryMillis;
    private final Map<URI, Long> calledAt = new HashMap<>();

    public Callers(long memoryMillis) {
        this.memoryMillis = memoryMillis;
    }

    public synchronized void add(List<URI> urls, long now) {
        for (URI url : urls) {
            if (calledAt.size() < BootstrapStep.Poll.MAX_CONTACTS || calledAt.containsKey(url)) {
                calledAt.put(url, now);
            }
        }
    }

    /** Returns the responses from the URLs of these members, and from those that such a response lists. No mere caller has chosen them. */
    public static Map<URI, MemberReport> vouchedBy(List<Member> known, Map<URI, MemberReport> responses) {
        Map<URI, MemberReport> vouched = new TreeMap<>();
        Deque<URI> named = new ArrayDeque<>(MemberLists.urlsOf(known));
        while (!named.isEmpty()) {
            URI url = named.remove();
            MemberReport response = responses.get(url);
            if (response != null && vouched.put(url, response) == null) {
                named.addAll(MemberLists.urlsOf(response.members()));
            }
        }
        return vouched;
    }

    /** Returns a sorted copy. */
    public synchronized Set<URI> recent(long now) {
        calledAt.values().removeIf(called -> now - called > memoryMillis);
        return new TreeSet<>(calledAt.keySet());
    }
}
