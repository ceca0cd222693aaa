package io.metastore.bench.workload;

import io.metastore.bench.client.CallKind;
import io.metastore.bench.client.Request;
import io.metastore.bench.client.ResponseCheck;
import io.metastore.bench.driver.Call;
import io.metastore.bench.driver.Phase;
import io.metastore.bench.driver.Plan;
import io.metastore.bench.driver.Script;
import io.metastore.bench.measure.Numbers;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** W1: each worker puts a new key and reads it back. The pair counts as one operation. */
final class LargeScale {
    private LargeScale() {}

    static WorkloadResult run(Session session, Plan plan, double allowedErrorPercent) {
        List<Script> scripts = new ArrayList<>();
        for (int w = 0; w < plan.workers(); w++) {
            scripts.add(script(session, w));
        }
        Phase phase = session.run("W1", plan, scripts);
        List<Row> rows = new ArrayList<>(List.of(Row.ofOperations("pair", phase)));
        rows.addAll(Row.ofCalls(phase, CallKind.PUT, CallKind.GET));
        Map<String, Object> details = new LinkedHashMap<>();
        details.put(
                "rpc_per_second",
                Numbers.rounded(phase.perSecond(phase.recorder().calls())));
        details.putAll(session.cost(phase));
        return new WorkloadResult(
                "W1",
                String.format(
                        Locale.ROOT,
                        "large scale: %d workers, PUT + GET pairs; %s",
                        plan.workers(),
                        session.conditions(plan)),
                rows,
                details,
                phase,
                phase.recorder().errors(),
                allowedErrorPercent,
                phase.failures(),
                Published.W1);
    }

    private static Script script(Session session, int worker) {
        return (number, startNanos) -> {
            byte[] key = session.key("/load-test/client-" + worker + "/key-" + number);
            byte[] value = Session.bytes("value-" + worker + "-" + number);
            return Call.of(Request.put(key, value)).then(Call.of(Request.get(key), ResponseCheck.value(value)));
        };
    }
}
