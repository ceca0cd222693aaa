package io.metastore.server.config;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The parsed value of {@code --feature-gates} (etcd: server/features, pkg/featuregate). */
public final class FeatureGates {
    private static final String ALL_ALPHA = "AllAlpha";
    private static final String ALL_BETA = "AllBeta";
    private static final String ALPHA = "ALPHA";
    private static final String BETA = "BETA";

    /** A gate of etcd 3.7. */
    public enum Gate {
        COMPACT_HASH_CHECK("CompactHashCheck", false, FlagEffect.SERVED),
        FAST_LEASE_KEEP_ALIVE(
                "FastLeaseKeepAlive", true, FlagEffect.none("keep-alives never wait for the applied index")),
        INITIAL_CORRUPT_CHECK("InitialCorruptCheck", false, FlagEffect.SERVED),
        LEASE_CHECKPOINT("LeaseCheckpoint", false, FlagEffect.SERVED),
        LEASE_CHECKPOINT_PERSIST(
                "LeaseCheckpointPersist", false, FlagEffect.none("lease checkpoints are always persisted")),
        PRIORITY_REQUEST("PriorityRequest", false, FlagEffect.none("all requests have the same priority")),
        SET_MEMBER_LOCAL_ADDR(
                "SetMemberLocalAddr", false, FlagEffect.none("the operating system chooses the source address")),
        STOP_GRPC_SERVICE_ON_DEFRAG(
                "StopGRPCServiceOnDefrag", false, FlagEffect.none("defragmentation does not block requests")),
        TXN_MODE_WRITE_WITH_SHARED_BUFFER("TxnModeWriteWithSharedBuffer", true, FlagEffect.NO_BBOLT);

        private final String gateName;
        private final boolean byDefault;
        private final FlagEffect effect;

        Gate(String gateName, boolean byDefault, FlagEffect effect) {
            this.gateName = gateName;
            this.byDefault = byDefault;
            this.effect = effect;
        }

        public String gateName() {
            return gateName;
        }

        public boolean byDefault() {
            return byDefault;
        }

        FlagEffect effect() {
            return effect;
        }

        /** In etcd 3.7 the gates that are enabled by default are beta and the rest are alpha. */
        private boolean beta() {
            return byDefault;
        }
    }

    /**
     * The configured state of a gate or a group of gates.
     *
     * @param stage ALPHA or BETA
     */
    public record State(String name, String stage, boolean on) {}

    private final Map<Gate, Boolean> switched;
    private final Map<String, Boolean> groups;

    private FeatureGates(Map<Gate, Boolean> switched, Map<String, Boolean> groups) {
        this.groups = groups;
        this.switched = switched;
    }

    /** Returns etcd's error message for an invalid value, or empty. */
    static Optional<String> problemWith(String text) {
        try {
            parse(text);
            return Optional.empty();
        } catch (IllegalArgumentException wrong) {
            return Optional.of(String.valueOf(wrong.getMessage()));
        }
    }

    /** Parses {@code Name=true,...}. A gate's own setting overrides that of its group. */
    static FeatureGates parse(String text) {
        Map<String, Boolean> named = new LinkedHashMap<>();
        for (String part : text.split(",", -1)) {
            if (part.isEmpty()) {
                continue;
            }
            int equals = part.indexOf('=');
            String name = (equals < 0 ? part : part.substring(0, equals)).trim();
            if (equals < 0) {
                throw new IllegalArgumentException("missing bool value for " + name);
            }
            String value = part.substring(equals + 1).trim();
            named.put(
                    name,
                    FlagKind.asBool(value)
                            .orElseThrow(() -> new IllegalArgumentException(
                                    "invalid value of %s=%s, err: strconv.ParseBool: parsing \"%s\": invalid syntax"
                                            .formatted(name, value, value))));
        }
        Map<Gate, Boolean> switched = new EnumMap<>(Gate.class);
        named.forEach((name, on) -> {
            if (name.equals(ALL_ALPHA) || name.equals(ALL_BETA)) {
                for (Gate gate : Gate.values()) {
                    if (gate.beta() == name.equals(ALL_BETA)) {
                        switched.putIfAbsent(gate, on);
                    }
                }
            }
        });
        named.forEach((name, on) -> {
            if (!name.equals(ALL_ALPHA) && !name.equals(ALL_BETA)) {
                switched.put(gateNamed(name), on);
            }
        });
        named.keySet().retainAll(List.of(ALL_ALPHA, ALL_BETA));
        return new FeatureGates(switched, named);
    }

    private static Gate gateNamed(String name) {
        for (Gate gate : Gate.values()) {
            if (gate.gateName.equals(name)) {
                return gate;
            }
        }
        throw new IllegalArgumentException("unrecognized feature gate: " + name);
    }

    /** Returns all gates and groups of etcd 3.7, including those that have no effect. */
    List<State> states() {
        List<State> states = new ArrayList<>();
        states.add(new State(ALL_ALPHA, ALPHA, groups.getOrDefault(ALL_ALPHA, false)));
        states.add(new State(ALL_BETA, BETA, groups.getOrDefault(ALL_BETA, false)));
        for (Gate gate : Gate.values()) {
            states.add(new State(gate.gateName(), gate.beta() ? BETA : ALPHA, isOn(gate)));
        }
        return states;
    }

    boolean isOn(Gate gate) {
        return switched.getOrDefault(gate, gate.byDefault);
    }
}
