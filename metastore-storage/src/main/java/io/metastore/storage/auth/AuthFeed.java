package io.metastore.storage.auth;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Reports every auth state in log order, before readers can see any later entry. The published state cannot order a check
 * with the log: it skips the states within a batch, and becomes visible after the batch's keys.
 *
 * <p>Only the apply thread advances the feed. Any thread may read and subscribe.
 */
public final class AuthFeed {
    /** Called on the apply thread; must not block or throw. */
    public interface Subscriber {
        /**
         * Reports one step of the feed.
         *
         * @param skipped whether unknown changes may lie between the states, as when a snapshot is installed
         */
        void changed(AuthState before, AuthState after, boolean skipped);

        /** Reports the logout of one simple token. Unlike {@link #changed}, it is called on any thread. */
        default void tokenEnded(String token) {}
    }

    private final Set<Subscriber> subscribers = ConcurrentHashMap.newKeySet();
    private volatile AuthState latest;
    private volatile boolean behind;

    public AuthFeed(AuthState initial) {
        this.latest = initial;
    }

    /** The state after the last applied entry. A subscriber is notified of all that follow it. */
    public AuthState latest() {
        return latest;
    }

    /** Whether readers may see keys from after a change that is not reported yet. */
    public boolean isBehind() {
        return behind;
    }

    public void subscribe(Subscriber subscriber) {
        subscribers.add(subscriber);
    }

    public void unsubscribe(Subscriber subscriber) {
        subscribers.remove(subscriber);
    }

    /** Call it before a snapshot replaces the keys. The feed is behind until it next advances. */
    public void fallBehind() {
        behind = true;
    }

    void endToken(String token) {
        subscribers.forEach(subscriber -> subscriber.tokenEnded(token));
    }

    public void advance(AuthState after, boolean skipped) {
        AuthState before = latest;
        latest = after;
        subscribers.forEach(subscriber -> subscriber.changed(before, after, skipped));
        behind = false;
    }
}
