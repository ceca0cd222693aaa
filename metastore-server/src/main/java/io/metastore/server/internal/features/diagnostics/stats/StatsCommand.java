package io.metastore.server.internal.features.diagnostics.stats;

import static io.metastore.server.config.Subcommands.text;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Throwables;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import io.metastore.api.EtcdError;
import io.metastore.internal.json.JsonText;
import io.metastore.server.config.ConnectionOptions;
import io.metastore.server.config.Subcommands;
import io.metastore.server.internal.features.command.CommandRunner;
import io.metastore.server.internal.services.http.Reports;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.io.PrintStream;
import java.net.ConnectException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import javax.net.ssl.SSLException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * {@code metastore stats}: queries the {@link StatsEndpoint} of a running member. Connection flags
 * have etcdctl's names.
 */
public final class StatsCommand {
    /**
     * The subcommand's name.
     */
    public static final String NAME = "stats";

    private static final Duration GREETING_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /**
     * For each report, the options forwarded to the member and their help texts.
     */
    private static final Map<String, Map<String, String>> REPORTS = Map.of(
            "prefixes",
            Map.of(
                    "below", "Count only keys with this prefix.",
                    "separator", "Separator that ends a prefix (default '/').",
                    "depth", "Maximum number of separators in a prefix after --below (default 2).",
                    "order", "Rank prefixes by 'keys' or 'bytes'.",
                    "top", "Number of prefixes to show (default 20)."),
            "hot-keys",
            Map.of("top", "Number of read keys and of written keys to show (default 20)."),
            "clients",
            Map.of(
                    "by", "Group clients by 'address' or 'connection'.",
                    "top", "Number of clients to show (default 20)."));

    private StatsCommand() {}

    /** Runs the command and returns its exit code. */
    public static int run(List<String> arguments, PrintStream out, PrintStream err) {
        return run(arguments, System.getenv(), out, err);
    }

    /** Runs the command with the {@code ETCDCTL_} variables of the given environment. */
    public static int run(List<String> arguments, Map<String, String> environment, PrintStream out, PrintStream err) {
        return CommandRunner.run(spec(), arguments, out, err, command -> {
            ConnectionOptions connection =
                    new ConnectionOptions(command, ConnectionOptions.variablesForOneMember(command, environment, err));
            try {
                out.print(fetch(command, connection, err));
            } catch (IllegalArgumentException invalid) { // a URL or a TLS file
                throw Subcommands.badArguments(command, String.valueOf(invalid.getMessage()));
            }
        });
    }

    /** Queries the first endpoint that responds, and names those that it skips. */
    private static String fetch(ParseResult command, ConnectionOptions connection, PrintStream err)
            throws IOException, InterruptedException {
        List<String> urls = connection.endpoints().stream()
                .map(endpoint -> baseUrl(connection, endpoint))
                .toList();
        HttpClient client = client(connection, urls.stream().anyMatch(url -> url.startsWith("https://")));
        for (int i = 0; ; i++) {
            String base = urls.get(i);
            try {
                greet(client, base, i == urls.size() - 1 ? TIMEOUT : GREETING_TIMEOUT);
            } catch (IOException failure) {
                if (i == urls.size() - 1) {
                    throw new IOException(describe(base, failure), failure);
                }
                err.println("Warning: " + describe(base, failure));
                continue;
            }
            if (urls.size() > 1) {
                err.println("Statistics of the member at " + base);
            }
            return fetchFrom(client, base, command, connection);
        }
    }

    /** Keeps a path, which may lead through a reverse proxy. */
    private static String baseUrl(ConnectionOptions connection, String endpoint) {
        String url = connection.urlOf(endpoint).replaceFirst("/+$", "");
        if (!url.matches("https?://(?!https?:?/)[^\\s;/][^\\s;]*")) {
            throw new IllegalArgumentException("invalid client URL: " + endpoint);
        }
        return url;
    }

    /** Any response shows that the member is running. A report can take too long for that purpose. */
    private static void greet(HttpClient client, String base, Duration timeout)
            throws IOException, InterruptedException {
        client.send(
                HttpRequest.newBuilder(URI.create(base + "/version"))
                        .timeout(timeout)
                        .build(),
                HttpResponse.BodyHandlers.discarding());
    }

    private static String describe(String base, IOException failure) {
        if (Throwables.getCausalChain(failure).stream().anyMatch(SSLException.class::isInstance)) {
            return "TLS handshake with " + base + " failed: "
                    + Throwables.getRootCause(failure).getMessage();
        }
        // The JDK's ConnectException has no message.
        return "cannot connect to a member at " + base + " (--endpoint)"
                + (failure instanceof ConnectException ? "" : ": " + failure.getMessage());
    }

    private static String fetchFrom(HttpClient client, String base, ParseResult command, ConnectionOptions connection)
            throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(
                        base + "/metastore/stats/" + command.commandSpec().name() + "?" + query(command)))
                .header(Reports.CLIENT_HEADER, NAME)
                .timeout(TIMEOUT);
        if (!connection.user().isEmpty()) {
            logIn(client, base, connection).ifPresent(token -> request.header("Authorization", token));
        }
        return bodyOf(client.send(request.build(), HttpResponse.BodyHandlers.ofString(UTF_8)));
    }

    private static String query(ParseResult command) {
        String format = command.matchedOptionValue("--write-out", "text");
        return "format=" + URLEncoder.encode(format, UTF_8)
                + REPORTS.getOrDefault(command.commandSpec().name(), Map.of()).keySet().stream()
                        .filter(name -> command.hasMatchedOption("--" + name))
                        .map(name -> "&" + name + "="
                                + URLEncoder.encode(command.matchedOptionValue("--" + name, ""), UTF_8))
                        .collect(Collectors.joining());
    }

    /** Returns the token, or empty if auth is disabled. */
    private static Optional<String> logIn(HttpClient client, String base, ConnectionOptions connection)
            throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(base + "/v3/auth/authenticate"))
                .timeout(TIMEOUT)
                .POST(HttpRequest.BodyPublishers.ofString("{\"name\":%s,\"password\":%s}"
                        .formatted(JsonText.quote(connection.user()), JsonText.quote(connection.password()))))
                .build();
        HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString(UTF_8));
        if (response.body().contains(EtcdError.AUTH_NOT_ENABLED.text())) {
            return Optional.empty(); // auth is disabled; etcd's clients also continue without a token
        }
        return Optional.of(field(bodyOf(response), "token")
                .orElseThrow(() -> new IOException("no token in the member's response")));
    }

    private static String bodyOf(HttpResponse<String> response) throws IOException {
        if (response.statusCode() == 200) {
            return response.body();
        }
        throw new IOException(field(response.body(), "message")
                .orElse(response.statusCode() + " " + response.body().strip()));
    }

    /** Empty if the field is missing, or the body is no JSON object, such as a proxy's error page. */
    private static Optional<String> field(String body, String name) {
        try {
            return JsonParser.parseString(body) instanceof JsonObject json
                            && json.get(name) instanceof JsonPrimitive value
                    ? Optional.of(value.getAsString())
                    : Optional.empty();
        } catch (JsonParseException notJson) {
            return Optional.empty();
        }
    }

    private static HttpClient client(ConnectionOptions connection, boolean tls) throws IOException {
        HttpClient.Builder client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(TIMEOUT.dividedBy(2));
        if (tls) {
            // The JDK's HTTP client requires the JDK provider.
            SslContextBuilder context = SslContextBuilder.forClient().sslProvider(SslProvider.JDK);
            if (connection.tls(context) instanceof JdkSslContext jdk) {
                client.sslContext(jdk.context());
            }
        }
        return client.build();
    }

    private static CommandSpec spec() {
        CommandSpec stats = Subcommands.group(NAME);
        stats.addSubcommand("prefixes", report("prefixes", "Shows the prefixes with the most keys or bytes."));
        stats.addSubcommand(
                "hot-keys", report("hot-keys", "Shows the keys with the highest recent read and write counts."));
        stats.addSubcommand("clients", report("clients", "Shows the clients with the highest recent request counts."));
        return stats;
    }

    private static CommandSpec report(String name, String description) {
        CommandSpec spec = Subcommands.command(description);
        new TreeMap<>(REPORTS.getOrDefault(name, Map.of()))
                .forEach((option, meaning) -> spec.addOption(text("--" + option, meaning)));
        return ConnectionOptions.addTo(spec, "Client URLs; the first member that responds is queried.")
                .addOption(Subcommands.writeOut("text", "json"));
    }
}
