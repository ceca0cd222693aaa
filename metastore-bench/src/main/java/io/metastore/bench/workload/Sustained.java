package io.metastore.bench.workload;

import io.metastore.bench.client.Request;
import io.metastore.bench.driver.Call;
import io.metastore.bench.driver.Phase;
import io.metastore.bench.driver.Plan;
import io.metastore.bench.driver.Script;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** W2: each worker puts new keys for a fixed time. */
final class Sustained {
    private Sustained() {}

    static WorkloadResult run(Session session, Plan plan, double allowedErrorPercent) {
        List<Script> scripts = new ArrayList<>();
        for (int w = 0; w < plan.workers(); w++) {
            String prefix = "/sustained/client-" + w + "/op-";
            scripts.add((number, startNanos) ->
                    Call.of(Request.put(session.key(prefix + number), Session.bytes("value-" + number))));
        }
        Phase phase = session.run("W2", plan, scripts);
        return new WorkloadResult(
                "W2",
                String.format(
                        Locale.ROOT,
                        "sustained: %d workers, PUT of new keys; %s",
                        plan.workers(),
                        session.conditions(plan)),
                List.of(Row.ofOperations("put", phase)),
                session.cost(phase),
                phase,
                phase.recorder().errors(),
                allowedErrorPercent,
                phase.failures(),
                Published.W2);
    }
}
