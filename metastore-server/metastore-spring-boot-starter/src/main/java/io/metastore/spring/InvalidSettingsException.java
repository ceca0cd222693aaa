package io.metastore.spring;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** The starter's properties are unknown, malformed or contradictory. It has no cause, because Spring's exceptions quote values. */
final class InvalidSettingsException extends IllegalArgumentException {
    InvalidSettingsException(String message) {
        super(message);
    }

    static void check(boolean condition, String message) {
        if (!condition) {
            throw new InvalidSettingsException(message);
        }
    }

    /** Reports the message instead of a stack trace. */
    static final class Analyzer extends AbstractFailureAnalyzer<InvalidSettingsException> {
        @Override
        protected FailureAnalysis analyze(Throwable failure, InvalidSettingsException cause) {
            return new FailureAnalysis(cause.getMessage(), "Correct the application's MetaStore properties.", cause);
        }
    }
}
