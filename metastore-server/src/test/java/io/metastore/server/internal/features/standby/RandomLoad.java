package io.metastore.server.internal.features.standby;

import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleGrantPermissionRequest;
import io.metastore.api.rpc.AuthUserDeleteRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.Permission;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** Seeded transactions, leases, auth changes and compactions. */
final class RandomLoad {
    static final long SHORT_TTL = 2;

    private final Client client;
    private final Random random;
    private final List<Long> leases = new ArrayList<>();
    private int users;

    RandomLoad(Client client, long seed) {
        this.client = client;
        this.random = new Random(seed);
    }

    /** Sends requests until this many have succeeded. Some fail because a member is down or a lease has expired. */
    void run(int requests) throws Exception {
        for (int i = 0; i < requests; i++) {
            Eventually.answer(Client.BOUND, () -> {
                send();
                return true;
            });
        }
    }

    private void send() {
        int choice = random.nextInt(100);
        if (choice < 8) {
            leases.add(client.grant(choice < 3 ? SHORT_TTL : 600 + random.nextInt(600)));
        } else if (choice < 13 && !leases.isEmpty()) {
            client.call(
                    LeaseGrpc.getLeaseRevokeMethod(),
                    LeaseRevokeRequest.newBuilder()
                            .setID(leases.remove(random.nextInt(leases.size())))
                            .build());
        } else if (choice < 15) {
            client.compact(Math.max(1, client.revision() - (random.nextBoolean() ? 0 : random.nextInt(40))));
        } else if (choice < 19) {
            changeAuth();
        } else {
            client.call(KVGrpc.getTxnMethod(), txn(random, leases, choice == 99 ? 200_000 : 200));
        }
    }

    private void changeAuth() {
        String name = "user" + random.nextInt(users + 1);
        switch (random.nextInt(5)) {
            case 0 ->
                client.call(
                        AuthGrpc.getUserDeleteMethod(),
                        AuthUserDeleteRequest.newBuilder().setName(name).build());
            case 1 ->
                client.call(
                        AuthGrpc.getUserChangePasswordMethod(), Requests.changePassword(name, "p" + random.nextInt()));
            case 2 ->
                client.call(
                        AuthGrpc.getRoleGrantPermissionMethod(),
                        AuthRoleGrantPermissionRequest.newBuilder()
                                .setName(name)
                                .setPerm(Permission.newBuilder().setKey(Client.bytes("k" + random.nextInt(9))))
                                .build());
            default -> {
                String added = "user" + users++;
                client.addUser(added, "first", added);
            }
        }
    }

    /** Each operation has its own prefix, because a transaction must not change a key twice. */
    static TxnRequest txn(Random random, List<Long> leases, int maxValueBytes) {
        List<String> prefixes = new ArrayList<>(List.of("a", "b", "c", "d", "e", "f"));
        Collections.shuffle(prefixes, random);
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (String prefix : prefixes.subList(0, 1 + random.nextInt(4))) {
            String key = prefix + random.nextInt(8);
            if (random.nextInt(4) == 0) {
                txn.addSuccessBuilder()
                        .getRequestDeleteRangeBuilder()
                        .setKey(Client.bytes(key))
                        .setRangeEnd(Client.bytes(random.nextBoolean() ? "" : prefix + "9"));
            } else {
                long lease = leases.isEmpty() || random.nextInt(3) > 0 ? 0 : leases.get(random.nextInt(leases.size()));
                txn.addSuccessBuilder()
                        .setRequestPut(Client.putOf(key, "v".repeat(random.nextInt(maxValueBytes)))
                                .setLease(lease));
            }
        }
        return txn.build();
    }
}
