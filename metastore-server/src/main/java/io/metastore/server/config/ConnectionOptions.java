package io.metastore.server.config;

import static io.metastore.server.config.Subcommands.badArguments;
import static io.metastore.server.config.Subcommands.flag;
import static io.metastore.server.config.Subcommands.text;

import com.google.common.base.Splitter;
import com.google.common.collect.Maps;
import io.metastore.internal.remote.ClientTls;
import io.metastore.internal.remote.CommandClient;
import io.metastore.internal.remote.Endpoint;
import io.metastore.internal.remote.Login;
import io.metastore.internal.tls.ClientFiles;
import io.metastore.internal.tls.ServerUris;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.Console;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * etcdctl's connection options, for the subcommands that call a running member. A flag takes precedence over its
 * {@code ETCDCTL_} variable.
 */
public final class ConnectionOptions {
    private static final String DEFAULT_ENDPOINT = "127.0.0.1:2379";
    private static final String ENDPOINTS_VARIABLE = "ETCDCTL_ENDPOINTS";
    private static final String SKIP_VERIFY = "insecure-skip-tls-verify";
    private static final String SERVER_URI = "server-uri";

    private final ParseResult flags;
    private final Map<String, String> environment;
    private final String user;
    private final String password;
    private final List<String> serverUris;

    /**
     * Reads the options that {@link #addTo} declared. Asks on the terminal for a password that they lack.
     *
     * @throws CommandLine.ParameterException if the user has no password, the endpoint list is empty, or a server URI is invalid or cannot be verified
     */
    public ConnectionOptions(ParseResult flags, Map<String, String> environment) {
        this.flags = flags;
        this.environment = environment;
        rejectUnintendedDefault(flags, environment);
        serverUris = hasFlag(SERVER_URI) ? readServerUris() : List.of();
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
            user = login;
            password = askForPassword(flags);
        }
    }

    @SuppressWarnings("SystemConsoleNull") // JDK 25 has no console without a terminal
    private static String askForPassword(ParseResult flags) {
        Console terminal = System.console();
        char[] typed = terminal == null ? null : terminal.readPassword("Password: ");
        if (typed == null) {
            throw badArguments(flags, "a password is required: set ETCDCTL_PASSWORD, or run the command on a terminal");
        }
        return new String(typed);
    }

    /** The option has no variable, because a command that ignored the variable would accept another server. */
    private List<String> readServerUris() {
        if (hasFlag(SKIP_VERIFY) && FlagKind.asBool(setting(SKIP_VERIFY)).orElse(false)) {
            throw badArguments(flags, "--server-uri and --" + SKIP_VERIFY + " are mutually exclusive");
        }
        if (endpoints().stream().anyMatch(endpoint -> urlOf(endpoint).startsWith("http://"))) {
            throw badArguments(flags, "--server-uri requires https endpoints");
        }
        try {
            return ServerUris.validated(split(setting(SERVER_URI)));
        } catch (IllegalArgumentException invalid) {
            throw badArguments(flags, "--server-uri: " + invalid.getMessage());
        }
    }

    /**
     * The variables that apply to a command for one member. If {@code --endpoints} overrides a server that they name, their
     * login belongs to that server and is left out.
     */
    public static Map<String, String> variablesForOneMember(
            ParseResult flags, Map<String, String> environment, PrintStream err) {
        rejectUnintendedDefault(flags, environment);
        if (flags.hasMatchedOption("--endpoints")) {
            return withoutLoginOfAnotherServer(environment, err);
        }
        String endpoints = environment.getOrDefault(ENDPOINTS_VARIABLE, "");
        if (!endpoints.isEmpty() && !endpoints.contains("@")) { // never print a password
            err.println("Using " + endpoints + " from " + ENDPOINTS_VARIABLE);
        }
        return environment;
    }

    private static Map<String, String> withoutLoginOfAnotherServer(Map<String, String> environment, PrintStream err) {
        List<String> servers = setIn(environment, ENDPOINTS_VARIABLE, "ETCDCTL_ENDPOINT", "ETCDCTL_DISCOVERY_SRV");
        List<String> login = setIn(environment, "ETCDCTL_USER", "ETCDCTL_PASSWORD");
        if (servers.isEmpty() || login.isEmpty()) {
            return environment;
        }
        err.println("Warning: ignored " + String.join(", ", login) + ", because --endpoints overrides "
                + servers.getFirst());
        return Maps.filterKeys(environment, name -> !login.contains(name));
    }

    private static List<String> setIn(Map<String, String> environment, String... names) {
        return Stream.of(names)
                .filter(name -> !environment.getOrDefault(name, "").isEmpty())
                .toList();
    }

    /** Another cluster may listen on the default endpoint, so it applies only if the user has not tried to name one. */
    private static void rejectUnintendedDefault(ParseResult flags, Map<String, String> environment) {
        boolean hasFlag = flags.hasMatchedOption("--endpoints");
        String listed = flags.matchedOptionValue("--endpoints", environment.getOrDefault(ENDPOINTS_VARIABLE, ""));
        if (hasFlag || !listed.isEmpty()) {
            if (split(listed).isEmpty()) {
                throw badArguments(flags, (hasFlag ? "--endpoints" : ENDPOINTS_VARIABLE) + " names no endpoint");
            }
            return;
        }
        for (String variable : List.of("ETCDCTL_ENDPOINT", "ETCDCTL_DISCOVERY_SRV")) {
            if (!environment.getOrDefault(variable, "").isEmpty()) {
                throw badArguments(flags, variable + " is not supported: use --endpoints or " + ENDPOINTS_VARIABLE);
            }
        }
    }

    private static List<String> split(String list) {
        return Splitter.on(',').trimResults().omitEmptyStrings().splitToList(list);
    }

    /** Declares the options. */
    public static CommandSpec addTo(CommandSpec command, String endpointsDescription) {
        return command.addOption(text("--endpoints", endpointsDescription, DEFAULT_ENDPOINT).toBuilder()
                        .names("--endpoint", "--endpoints")
                        .build())
                .addOption(text("--user", "User name, or name:password, if auth is enabled."))
                .addOption(text("--password", "Password, if --user gives only the name; default is to ask for it."))
                .addOption(text("--cacert", "CA bundle that verifies the member's certificate."))
                .addOption(text(
                        "--" + SERVER_URI, "URIs, such as SPIFFE IDs, that identify the member in place of its host."))
                .addOption(text("--cert", "Client certificate file."))
                .addOption(text("--key", "Client private key file."))
                .addOption(flag("--" + SKIP_VERIFY, "Accept any server certificate."));
    }

    /** At least one endpoint, each as the user wrote it. */
    public List<String> endpoints() {
        return split(isSet("endpoints") ? setting("endpoints") : DEFAULT_ENDPOINT);
    }

    /** The endpoint with a lower-case scheme. If it has none, any TLS option or https endpoint selects https. */
    public String urlOf(String endpoint) {
        int schemeEnd = endpoint.indexOf("://");
        if (schemeEnd >= 0) {
            return endpoint.substring(0, schemeEnd).toLowerCase(Locale.ROOT) + endpoint.substring(schemeEnd);
        }
        return (hasTlsOptions() || endpoints().stream().anyMatch(Endpoint::isHttps) ? "https://" : "http://")
                + endpoint;
    }

    public boolean hasTlsOptions() {
        return isSet("cacert")
                || isSet("cert")
                || isSet("key")
                || hasFlag(SERVER_URI)
                || differsFrom(SKIP_VERIFY, false)
                || differsFrom("insecure-transport", true);
    }

    /** A misspelled boolean differs too, so that it never selects plaintext. */
    private boolean differsFrom(String name, boolean byDefault) {
        return isSet(name) && FlagKind.asBool(setting(name)).orElse(!byDefault) != byDefault;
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
            return tlsFiles().load(() -> builder).current();
        } catch (IllegalArgumentException unusable) {
            throw new IllegalArgumentException("--cacert, --cert or --key: " + unusable.getMessage(), unusable);
        }
    }

    /**
     * Connects to the first endpoint that responds. For MetaStore's own subcommands, because the result is not API.
     *
     * @throws IOException if an endpoint or a TLS file is invalid, or no member responds
     */
    public CommandClient connect() throws IOException {
        try {
            return CommandClient.connect(
                    parsedEndpoints(), ClientTls.ofPem(tlsFiles()), user.isEmpty() ? null : new Login(user, password));
        } catch (IllegalArgumentException unusable) {
            throw new IOException("--cacert, --cert or --key: " + unusable.getMessage(), unusable);
        }
    }

    private List<Endpoint> parsedEndpoints() throws IOException {
        try {
            Endpoint.parseList(String.join(",", endpoints()), false); // quotes an invalid endpoint as it was typed
            return endpoints().stream()
                    .map(endpoint -> Endpoint.parse(urlOf(endpoint), false))
                    .toList();
        } catch (IllegalArgumentException malformed) {
            throw new IOException("invalid client URL: " + malformed.getMessage(), malformed);
        }
    }

    private ClientFiles tlsFiles() {
        return new ClientFiles(
                path("cacert"), path("cert"), isSet("cert") ? path("key") : null, !skipsVerification(), serverUris);
    }

    private @Nullable Path path(String name) {
        return isSet(name) ? Path.of(setting(name)) : null;
    }

    /** The variable does not override an explicit {@code --cacert} or {@code --server-uri}. */
    private boolean skipsVerification() {
        return FlagKind.asBool(setting(SKIP_VERIFY)).orElse(false)
                && (hasFlag(SKIP_VERIFY) || !(hasFlag("cacert") || hasFlag(SERVER_URI)));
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
}
