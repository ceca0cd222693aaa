package io.metastore.bench.workload;

import io.metastore.bench.driver.Errors;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.Phase;
import io.metastore.bench.measure.CpuSample;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.ProcessUsage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The result of a workload.
 *
 * @param rows the first row is compared with the published figure
 * @param details additional figures by name
 * @param phase the run that produced the first row
 * @param failures reasons for failing other than the error rate
 */
public record WorkloadResult(
        String id,
        String title,
        List<Row> rows,
        Map<String, Object> details,
        Phase phase,
        Errors errors,
        double allowedErrorPercent,
        List<String> failures,
        Published published) {

    WorkloadResult with(Map<String, Object> moreDetails) {
        Map<String, Object> all = new LinkedHashMap<>(details);
        all.putAll(moreDetails);
        return new WorkloadResult(id, title, rows, all, phase, errors, allowedErrorPercent, failures, published);
    }

    /** Returns the reasons why the workload failed; empty if it passed. */
    List<String> failureReasons() {
        List<String> reasons = new ArrayList<>(failures);
        long done = rows.get(0).latency().count();
        double percent = errors.total() == 0 ? 0 : 100.0 * errors.total() / (done + errors.total());
        if (percent > allowedErrorPercent) {
            reasons.add(errors.total() + " errors, more than " + allowedErrorPercent + " % of the operations");
        }
        return reasons;
    }

    String toText() {
        StringBuilder text = new StringBuilder();
        text.append(id).append(' ').append(title).append('\n').append(Row.header());
        rows.forEach(row -> text.append(row.toText()));
        details.forEach((name, value) -> text.append("  ")
                .append(name)
                .append(": ")
                .append(value.equals(Double.NaN) ? Numbers.NOT_MEASURED : value)
                .append('\n'));
        text.append(String.format(
                Locale.ROOT, "  errors: %d %s, allowed %s %%\n", errors.total(), errors.byCode(), allowedErrorPercent));
        errors.byText()
                .forEach((message, count) -> text.append(String.format(Locale.ROOT, "    %d x %s\n", count, message)));
        text.append(published.toText(rows.get(0).perSecond()));
        failureReasons()
                .forEach(reason -> text.append("  FAILED: ").append(reason).append('\n'));
        return text.toString();
    }

    /** Returns the first row in the form that comparisons use. */
    public LoadResult summary(ProcessUsage.Memory serverMemory) {
        Row row = rows.get(0);
        long count = row.latency().count();
        CpuSample.Use cpu = phase.cpu().withNanos((long) (count * 1e9 / row.perSecond()));
        return LoadResult.of(id, row.latency(), errors, cpu, serverMemory);
    }

    public Map<String, Object> toMap() {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("id", id);
        map.put("title", title);
        map.put("rows", rows.stream().map(Row::toMap).toList());
        map.put("details", details);
        map.put("timeline", phase.timeline());
        map.put("errors", errors.total());
        map.put("errors_by_code", errors.byCode());
        map.put("error_texts", errors.byText());
        map.put("allowed_error_percent", allowedErrorPercent);
        map.put("failures", failureReasons());
        map.put("published", published.toMap());
        return map;
    }
}
