package io.metastore.bench.report;

import io.metastore.bench.scenario.Profile;

/** Renders the report as Markdown, with the same headings as the report of axfor/MetaStore. */
final class MarkdownReport {
    private MarkdownReport() {}

    static String of(Recording recording) {
        Profile profile = Profile.named(recording.profile());
        return String.join(
                "\n",
                HeadSections.title(recording),
                HeadSections.summary(recording),
                HeadSections.environment(recording),
                HeadSections.methodology(recording),
                ResultSections.all(recording, profile),
                BenchmarkSections.all(recording, profile),
                AnalysisSections.performance(recording),
                AnalysisSections.comparison(recording),
                AnalysisSections.resources(recording),
                ClosingSections.execution(recording, profile),
                ClosingSections.recommendations(recording),
                ClosingSections.limits(),
                ClosingSections.conclusion(recording),
                ClosingSections.appendices(recording));
    }
}
