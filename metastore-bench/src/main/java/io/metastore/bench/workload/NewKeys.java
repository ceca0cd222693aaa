package io.metastore.bench.workload;

import io.metastore.bench.client.CallKind;
import io.metastore.bench.client.Request;
import io.metastore.bench.client.ResponseCheck;
import io.metastore.bench.driver.Call;
import io.metastore.bench.driver.Phase;
import io.metastore.bench.driver.Plan;
import io.metastore.bench.measure.Numbers;
import java.util.List;
import java.util.Map;

/** The workloads in which every operation creates a key. */
final class NewKeys {
    private NewKeys() {}

    /** W1: each worker puts a new key and reads it back. The pair counts as one operation. */
    static WorkloadResult largeScale(Session session, Plan plan) {
        Phase phase = session.run("W1", plan, worker -> (number, startNanos) -> {
            byte[] key = session.key("/load-test/client-" + worker + "/key-" + number);
            byte[] value = Session.bytes("value-" + worker + "-" + number);
            return Call.of(Request.put(key, value)).then(Call.of(Request.get(key), ResponseCheck.value(value)));
        });
        String title = "large scale: " + plan.workers() + " workers, PUT + GET pairs";
        double calls = Numbers.rounded(phase.perSecond(phase.recorder().calls()));
        List<Row> rows = Row.of("pair", phase, CallKind.PUT, CallKind.GET);
        return session.result(Published.W1, title, plan, phase, rows, Map.of("rpc_per_second", calls));
    }

    /** W2: each worker puts new keys for a fixed time. */
    static WorkloadResult sustained(Session session, Plan plan) {
        Phase phase = session.run("W2", plan, worker -> {
            String prefix = "/sustained/client-" + worker + "/op-";
            return (number, startNanos) ->
                    Call.of(Request.put(session.key(prefix + number), Session.bytes("value-" + number)));
        });
        String title = "sustained: " + plan.workers() + " workers, PUT of new keys";
        return session.result(Published.W2, title, plan, phase, Row.of("put", phase), Map.of());
    }

    /** W5: transactions that put a key if it is absent and read it otherwise. */
    static WorkloadResult transactions(Session session, Plan plan) {
        long[] existed = {0}; // written in the client's serial context
        Phase phase = session.run("W5", plan, worker -> (number, startNanos) -> {
            byte[] key = session.key("/txn-test/client-" + worker + "/key-" + number);
            return Call.of(Request.createIfAbsent(key, Session.bytes("value-" + number)), response -> {
                existed[0] += response.succeeded ? 0 : 1;
                return null;
            });
        });
        String title = "transactions: " + plan.workers() + " workers, create if absent";
        return session.result(
                Published.W5, title, plan, phase, Row.of("txn", phase), Map.of("keys_that_existed", existed[0]));
    }
}
