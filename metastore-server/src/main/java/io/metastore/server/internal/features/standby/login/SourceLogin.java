package io.metastore.server.internal.features.standby.login;

import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.Login;
import io.metastore.internal.tls.CredentialFiles;
import io.metastore.internal.tls.TextFiles;
import io.metastore.server.config.StandbyConfig;
import io.metastore.server.internal.base.data.DataFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Logs in to the source with the password of {@code --standby-password-file}. */
public final class SourceLogin {
    private SourceLogin() {}

    /** Returns null without a password file, and throws {@link IllegalArgumentException} if the file is unusable. */
    public static @Nullable Login of(StandbyConfig config) {
        Path file = config.passwordFile().orElse(null);
        if (file == null) {
            return null;
        }
        String password = read(file);
        return new Login(
                anonymous -> anonymous
                        .call(AuthGrpc.getAuthenticateMethod(), Login.requestFor(config.user(), password))
                        .exceptionally(failure -> {
                            throw explained(CallException.from(failure), password);
                        }),
                Duration.ZERO);
    }

    private static String read(Path file) {
        try {
            return TextFiles.password(CredentialFiles.read(file));
        } catch (IOException unreadable) {
            throw new IllegalArgumentException(
                    "cannot read --standby-password-file: " + DataFiles.reasonOf(unreadable), unreadable);
        }
    }

    private static CallException explained(CallException failure, String password) {
        String oddity = oddityOf(password);
        return failure.error() == EtcdError.AUTH_FAILED && oddity != null
                ? new CallException(failure.status().withCause(new OddPassword(oddity)), failure.stage())
                : failure;
    }

    /** The part of a password that an operator may have written by mistake, or null. */
    private static @Nullable String oddityOf(String password) {
        if (password.isEmpty()) {
            return "is empty";
        }
        if (password.contains("\n")) {
            return "has several lines, which are all part of it";
        }
        if (!password.equals(password.stripTrailing())) {
            return "ends with a space, which is part of it";
        }
        return password.equals(password.stripLeading()) ? null : "begins with a space, which is part of it";
    }

    /** Adds to a rejection's message. The status keeps etcd's text, by which callers recognize the error. */
    private static final class OddPassword extends Exception {
        private static final long serialVersionUID = 1;

        OddPassword(String oddity) {
            super("the password in --standby-password-file " + oddity);
        }

        @Override
        @SuppressWarnings("OverrideThrowableToString") // the operator needs no class name
        public String toString() {
            return String.valueOf(getMessage());
        }
    }
}
