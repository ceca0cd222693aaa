package io.metastore.server.config;

import com.google.common.base.Splitter;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.File;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLException;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * etcdctl's connection options, for the subcommands that call a running member. A flag takes precedence over its
 * {@code ETCDCTL_} variable.
 */
public final class ConnectionOptions {
    private static final String DEFAULT_ENDPOINT = "127.0.0.1:2379";
    private static final String SKIP_VERIFY = "insecure-skip-tls-verify";
    /** The spellings that Go's strconv.ParseBool accepts. */
    private static final Set<String> TRUE = Set.of("1", "t", "T", "true", "True", "TRUE");

    private final ParseResult flags;
    private final Map<String, String> environment;
    private final String user;
    private final String password;

    /**
     * Reads the options that {@link #addTo} declared.
     *
     * @throws CommandLine.ParameterException if the user has no password
     */
    public ConnectionOptions(ParseResult flags, Map<String, String> environment) {
        this.flags = flags;
        this.environment = environment;
        String login = setting("user");
        int colon = login.indexOf(':');
        boolean inUserFlag = colon >= 0 && hasFlag("user");
        if (login.isEmpty() || hasFlag("password") || (!inUserFlag && isSet("password"))) {
            user = login;
            password = setting("password");
        } else if (colon >= 0) {
            user = login.substring(0, colon);
            password = login.substring(colon + 1);
        } else {
            throw new CommandLine.ParameterException(
                    flags.commandSpec().commandLine(),
                    "a password is required: use --user name:password or --password");
        }
    }

    /**
     * The variables that apply to a command for one member: all if ETCDCTL_ENDPOINTS selects that member, and otherwise
     * none. Earlier releases ignored them, so a script may run with variables that describe another server.
     */
    public static Map<String, String> variablesForOneMember(
            ParseResult flags, Map<String, String> environment, PrintStream err) {
        String endpoints = environment.getOrDefault("ETCDCTL_ENDPOINTS", "");
        if (flags.hasMatchedOption("--endpoints") || endpoints.isEmpty()) {
            return Map.of();
        }
        if (endpoints.contains(",")) {
            err.println("Warning: ETCDCTL_ENDPOINTS lists several members; ignoring the ETCDCTL_ variables and using "
                    + DEFAULT_ENDPOINT);
            return Map.of();
        }
        err.println("Using " + endpoints + " from ETCDCTL_ENDPOINTS");
        return environment;
    }

    /** Declares the options. */
    public static CommandSpec addTo(CommandSpec command, String endpointsDescription) {
        return command.addOption(text("--endpoints", endpointsDescription).toBuilder()
                        .names("--endpoint", "--endpoints")
                        .paramLabel("'" + DEFAULT_ENDPOINT + "'")
                        .build())
                .addOption(text("--user", "name:password, if auth is enabled."))
                .addOption(text("--password", "Password, if --user gives only the name."))
                .addOption(text("--cacert", "CA bundle that verifies the member's certificate."))
                .addOption(text("--cert", "Client certificate file."))
                .addOption(text("--key", "Client private key file."))
                .addOption(OptionSpec.builder("--" + SKIP_VERIFY)
                        .type(boolean.class)
                        .description("Accept any server certificate.")
                        .build());
    }

    /** At least one endpoint, each as the user wrote it. */
    public List<String> endpoints() {
        return Splitter.on(',').trimResults().splitToList(isSet("endpoints") ? setting("endpoints") : DEFAULT_ENDPOINT);
    }

    /** The endpoint with a lower-case scheme. If it has none, any TLS option selects https, as in etcdctl. */
    public String urlOf(String endpoint) {
        int schemeEnd = endpoint.indexOf("://");
        if (schemeEnd >= 0) {
            return endpoint.substring(0, schemeEnd).toLowerCase(Locale.ROOT) + endpoint.substring(schemeEnd);
        }
        return (hasTlsOptions() ? "https://" : "http://") + endpoint;
    }

    public boolean hasTlsOptions() {
        return isSet("cacert") || isSet("cert") || skipsVerification();
    }

    /** The user name, or an empty string for no login. */
    public String user() {
        return user;
    }

    public String password() {
        return password;
    }

    /**
     * Builds a client context with the CA bundle and the client certificate.
     *
     * @throws IllegalArgumentException if a file is missing or invalid
     */
    public SslContext tls(SslContextBuilder builder) throws SSLException {
        try {
            if (skipsVerification()) {
                builder.trustManager(InsecureTrustManagerFactory.INSTANCE);
            } else if (isSet("cacert")) {
                builder.trustManager(new File(setting("cacert")));
            }
            if (isSet("cert")) {
                builder.keyManager(new File(setting("cert")), new File(setting("key")));
            }
            return builder.build();
        } catch (IllegalArgumentException unusable) {
            throw new IllegalArgumentException("--cacert, --cert or --key: " + unusable.getMessage(), unusable);
        }
    }

    /** The variable does not override an explicit {@code --cacert}. */
    private boolean skipsVerification() {
        return TRUE.contains(setting(SKIP_VERIFY)) && (hasFlag(SKIP_VERIFY) || !hasFlag("cacert"));
    }

    private boolean hasFlag(String name) {
        return flags.hasMatchedOption("--" + name);
    }

    private boolean isSet(String name) {
        return !setting(name).isEmpty();
    }

    private String setting(String name) {
        String variable = "ETCDCTL_" + name.toUpperCase(Locale.ROOT).replace('-', '_');
        return flags.<Object>matchedOptionValue("--" + name, environment.getOrDefault(variable, ""))
                .toString();
    }

    private static OptionSpec text(String name, String description) {
        return OptionSpec.builder(name)
                .type(String.class)
                .arity("1")
                .paramLabel("''")
                .description(description)
                .build();
    }
}
