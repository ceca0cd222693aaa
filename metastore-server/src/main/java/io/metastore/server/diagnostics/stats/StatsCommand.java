package io.metastore.server.diagnostics.stats;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.metastore.server.config.Subcommands;
import io.metastore.server.json.JsonText;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.File;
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
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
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

    private static final int EXIT_ERROR = 1;
    private static final int EXIT_BAD_ARGUMENTS = 128;
    private static final String DEFAULT_ENDPOINT = "http://127.0.0.1:2379";
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Pattern TOKEN = Pattern.compile("\"token\":\"([^\"]*)\"");
    private static final Pattern MESSAGE = Pattern.compile("\"message\":\"((?:[^\"\\\\]|\\\\.)*)\"");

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
        try {
            ParseResult command = Subcommands.parse(spec(), arguments, out).orElse(null);
            if (command != null) {
                out.print(ask(command));
            }
            return 0;
        } catch (CommandLine.ParameterException | IllegalArgumentException wrong) {
            err.println("Error: " + wrong.getMessage());
            return EXIT_BAD_ARGUMENTS;
        } catch (IOException failure) {
            err.println("Error: " + (failure.getMessage() == null ? failure : failure.getMessage()));
            return EXIT_ERROR;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return EXIT_ERROR;
        }
    }

    private static String ask(ParseResult asked) throws IOException, InterruptedException {
        String endpoint = asked.matchedOptionValue("--endpoint", DEFAULT_ENDPOINT);
        String base = (endpoint.contains("://") ? endpoint : "http://" + endpoint).replaceFirst("/+$", "");
        try {
            return ask(asked, base);
        } catch (ConnectException refused) {
            // The JDK's exception has no message.
            throw new IOException("cannot connect to a member at " + base + " (--endpoint)", refused);
        }
    }

    private static String ask(ParseResult asked, String base) throws IOException, InterruptedException {
        HttpClient client = client(asked, base.startsWith("https://"));
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(
                        base + "/metastore/stats/" + asked.commandSpec().name() + "?" + query(asked)))
                .timeout(TIMEOUT);
        String user = asked.matchedOptionValue("--user", "");
        if (!user.isEmpty()) {
            request.header("Authorization", token(client, base, user, asked.matchedOptionValue("--password", null)));
        }
        return bodyOf(client.send(request.build(), HttpResponse.BodyHandlers.ofString(UTF_8)));
    }

    private static String query(ParseResult asked) {
        String format = asked.matchedOptionValue("--write-out", "text");
        return "format=" + URLEncoder.encode(format, UTF_8)
                + REPORTS.getOrDefault(asked.commandSpec().name(), Map.of()).keySet().stream()
                        .filter(name -> asked.hasMatchedOption("--" + name))
                        .map(name ->
                                "&" + name + "=" + URLEncoder.encode(asked.matchedOptionValue("--" + name, ""), UTF_8))
                        .collect(Collectors.joining());
    }

    private static String token(HttpClient client, String base, String user, @Nullable String password)
            throws IOException, InterruptedException {
        int colon = user.indexOf(':');
        String name = password == null && colon >= 0 ? user.substring(0, colon) : user;
        String secret = password;
        if (secret == null && colon >= 0) {
            secret = user.substring(colon + 1);
        }
        if (secret == null) {
            throw new IllegalArgumentException("a password is required: use --user name:password or --password");
        }
        HttpRequest request = HttpRequest.newBuilder(URI.create(base + "/v3/auth/authenticate"))
                .timeout(TIMEOUT)
                .POST(HttpRequest.BodyPublishers.ofString(
                        "{\"name\":%s,\"password\":%s}".formatted(JsonText.quote(name), JsonText.quote(secret))))
                .build();
        String answer = bodyOf(client.send(request, HttpResponse.BodyHandlers.ofString(UTF_8)));
        Matcher token = TOKEN.matcher(answer);
        if (!token.find()) {
            throw new IOException("no token in the member's response");
        }
        return token.group(1);
    }

    private static String bodyOf(HttpResponse<String> response) throws IOException {
        if (response.statusCode() == 200) {
            return response.body();
        }
        Matcher message = MESSAGE.matcher(response.body());
        throw new IOException(
                message.find()
                        ? message.group(1)
                        : response.statusCode() + " " + response.body().strip());
    }

    private static HttpClient client(ParseResult asked, boolean tls) throws IOException {
        HttpClient.Builder client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(CONNECT_TIMEOUT);
        if (tls) {
            // The JDK's HTTP client requires the JDK provider.
            SslContextBuilder context = SslContextBuilder.forClient().sslProvider(SslProvider.JDK);
            String authorities = asked.matchedOptionValue("--cacert", "");
            String certificate = asked.matchedOptionValue("--cert", "");
            if (!authorities.isEmpty()) {
                context.trustManager(new File(authorities));
            }
            if (!certificate.isEmpty()) {
                context.keyManager(new File(certificate), new File(asked.matchedOptionValue("--key", "")));
            }
            if (context.build() instanceof JdkSslContext jdk) {
                client.sslContext(jdk.context());
            }
        }
        return client.build();
    }

    private static CommandSpec spec() {
        CommandSpec stats = CommandSpec.create().name("metastore " + NAME).addOption(Subcommands.helpOption());
        stats.addSubcommand("prefixes", report("prefixes", "Shows the prefixes with the most keys or bytes."));
        stats.addSubcommand(
                "hot-keys", report("hot-keys", "Shows the keys with the highest recent read and write counts."));
        stats.addSubcommand("clients", report("clients", "Shows the clients with the highest recent request counts."));
        return stats;
    }

    private static CommandSpec report(String name, String description) {
        CommandSpec spec = CommandSpec.create();
        spec.usageMessage().description(description);
        new TreeMap<>(REPORTS.getOrDefault(name, Map.of()))
                .forEach((option, meaning) -> spec.addOption(text("--" + option, meaning)));
        return spec.addOption(text("--endpoint", "Client URL of the member (default " + DEFAULT_ENDPOINT + ")."))
                .addOption(text("--write-out", "Output format: 'text' or 'json'."))
                .addOption(text("--user", "name:password of a user with the root role, if auth is enabled."))
                .addOption(text("--password", "Password, if --user gives only the name."))
                .addOption(text("--cacert", "CA bundle that verifies the member's certificate."))
                .addOption(text("--cert", "Client certificate file."))
                .addOption(text("--key", "Client private key file."))
                .addOption(Subcommands.helpOption());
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
