package io.metastore.server.process.procedures;

import java.util.List;

/** Procedures that operators follow from a manual, or build into their own agents. */
final class ByHand {
    private ByHand() {}

    /** The steps of docs/operations/security.md#with-certificates. */
    static void enablePeerTlsInTwoRounds(Operator operator) {
        List<Host> all = operator.hosts(3);
        operator.bootstrap(all, "new");

        for (Host host : all) {
            operator.restart(host.addFlags(operator.certificateFlags()));
            operator.awaitHealthy(all);
        }
        for (Host host : all) {
            operator.update(all.get(0), host.useHttps());
            operator.restart(host);
            operator.awaitHealthy(all);
        }
    }

    /** The members whose turn is still to come have no CA. */
    static void enablePeerTlsInOneRound(Operator operator) {
        List<Host> all = operator.hosts(3);
        operator.bootstrap(all, "new");

        for (int i = 0; i < all.size(); i++) {
            Host host = all.get(i);
            operator.update(all.get((i + 1) % all.size()), host.useHttps());
            operator.restart(host.addFlags(operator.certificateFlags()));
            operator.awaitHealthy(all);
        }
    }

    /** The manual's remedy for a member that has changed to https before its peers had the CA. */
    static void addCertificatesLate(Operator operator) {
        List<Host> all = operator.hosts(3);
        operator.bootstrap(all, "new");
        Host early = all.get(0);
        operator.update(all.get(1), early.useHttps());
        operator.restart(early.addFlags(operator.certificateFlags()));

        for (Host late : all.subList(1, 3)) {
            operator.restart(late.addFlags(operator.certificateFlags()));
        }
        operator.awaitHealthy(all);
    }

    /** A machine boots with a new address. Its agent waits until the local member is healthy, and sends the update there. */
    static void movedMemberUpdatesItself(Operator operator) {
        List<Host> all = operator.hosts(3);
        operator.bootstrap(all, "new");
        Host moved = all.get(0);

        operator.restart(moved.changeAddress());
        operator.awaitHealthy(all);
        operator.update(moved, moved);
        operator.awaitHealthy(all);
    }

    /** The agent of a two-node cluster forces the survivor at each failure, and adds the other node again. */
    static void forceAtEveryFailure(Operator operator) {
        List<Host> both = operator.hosts(2);
        operator.bootstrap(both, "new");
        Host survivor = both.get(0);
        Host failing = both.get(1);

        for (int failure = 0; failure < 2; failure++) {
            operator.kill(failing);
            operator.stop(survivor);
            operator.start(survivor, "--force-new-cluster");
            operator.awaitHealthy(survivor);
            operator.deleteData(failing);
            operator.addLearner(survivor, failing);
            operator.start(failing);
            operator.promote(survivor, failing);
            operator.awaitHealthy(both);
        }
    }
}
