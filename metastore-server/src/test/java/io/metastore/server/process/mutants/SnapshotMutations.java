package io.metastore.server.process.mutants;

import java.util.Map;
import net.bytebuddy.asm.Advice;

/** Defects in installing the leader's snapshot. Public where woven code calls it. */
public final class SnapshotMutations {

    private SnapshotMutations() {}

    public static void forget(Map<?, ?> leases) {
        Effect.count();
        leases.clear();
    }

    static final class LeasesLost {

        private LeasesLost() {}

        @Advice.OnMethodExit
        static void exit(@Advice.FieldValue("leases") Map<?, ?> leases) {
            forget(leases);
        }
    }

    /** The method does nothing. */
    static final class Omitted {

        private Omitted() {}

        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
        static boolean enter() {
            Effect.count();
            return true;
        }
    }
}
