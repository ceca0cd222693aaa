package io.metastore.server.internal.features.standby.command;

import com.google.common.collect.ImmutableMap;
import io.metastore.api.standby.PreviousState;
import io.metastore.api.standby.PromoteResponse;
import io.metastore.api.standby.StandbyStatusResponse;
import io.metastore.api.standby.UnfenceResponse;
import io.metastore.internal.json.JsonText;
import io.metastore.server.internal.features.standby.StandbyMetrics;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Formats the output of {@link StandbyCommand}. */
final class StandbyReport {
    private StandbyReport() {}

    static String of(StandbyStatusResponse status, boolean json) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("state", status.getState().name().toLowerCase(Locale.ROOT));
        fields.put("source", status.getSource());
        fields.put(
                "sourceClusterId",
                status.getSourceClusterId() == 0 ? "" : Long.toHexString(status.getSourceClusterId()));
        fields.put("revision", status.getRevision());
        fields.put("sourceRevision", status.getSourceRevision());
        fields.put("lagRevisions", StandbyMetrics.lagRevisions(status));
        fields.put("lagSeconds", BigDecimal.valueOf(status.getLagMillis(), 3));
        fields.put("verifiedRevision", status.getVerifiedRevision());
        fields.put(
                "verifiedAt",
                status.getVerifiedMillis() == 0
                        ? ""
                        : Instant.ofEpochMilli(status.getVerifiedMillis()).toString());
        fields.put("mismatchRevision", status.getMismatchRevision());
        fields.put("seeds", status.getSeeds());
        fields.put("error", status.getError());
        if (json) {
            fields.put(
                    "previousStates",
                    status.getPreviousStatesList().stream()
                            .map(StandbyReport::fieldsOf)
                            .toList());
            return JsonText.of(fields);
        }
        return fields.entrySet().stream()
                        .filter(field -> !field.getValue().equals(""))
                        .map(field -> "%-19s %s"
                                .formatted(
                                        field.getKey()
                                                        .replaceAll("(?=[A-Z])", " ")
                                                        .toLowerCase(Locale.ROOT) + ":",
                                        field.getValue()))
                        .collect(Collectors.joining("\n"))
                + status.getPreviousStatesList().stream()
                        .map(StandbyReport::lineOf)
                        .collect(Collectors.joining());
    }

    private static String lineOf(PreviousState saved) {
        return "\nprevious state:     " + saved.getPath() + " on " + saved.getMember() + ", saved at "
                + Instant.ofEpochMilli(saved.getSavedMillis());
    }

    private static Map<String, Object> fieldsOf(PreviousState saved) {
        return ImmutableMap.of(
                "member",
                saved.getMember(),
                "path",
                saved.getPath(),
                "revision",
                saved.getRevision(),
                "savedAt",
                Instant.ofEpochMilli(saved.getSavedMillis()).toString(),
                "bytes",
                saved.getBytes());
    }

    static String of(PromoteResponse promotion, boolean json) {
        if (!json) {
            return (promotion.getAlreadyPromoted() ? "Already promoted" : "Promoted") + " at revision "
                    + promotion.getRevision() + ".\n" + String.join("\n", promotion.getNotesList());
        }
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("revision", promotion.getRevision());
        fields.put("sourceRevision", promotion.getSourceRevision());
        fields.put("verifiedRevision", promotion.getVerifiedRevision());
        fields.put("fenced", promotion.getFenced());
        fields.put("forced", promotion.getForced());
        fields.put("alreadyPromoted", promotion.getAlreadyPromoted());
        fields.put("pauseSeconds", BigDecimal.valueOf(promotion.getPauseMillis(), 3));
        fields.put("notes", promotion.getNotesList());
        return JsonText.of(fields);
    }

    static String of(UnfenceResponse response, boolean json) {
        if (json) {
            return JsonText.of(Map.of("lifted", response.getLifted()));
        }
        return response.getLifted()
                ? "Lifted the fence. A promoted standby that still runs with --standby-of raises it again."
                : "This cluster is not fenced.";
    }
}
