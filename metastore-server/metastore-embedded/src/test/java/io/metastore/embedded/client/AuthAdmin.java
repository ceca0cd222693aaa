package io.metastore.embedded.client;

import io.metastore.embedded.Checks;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;

/** Manages users and roles through a member's JSON gateway, because the client has no such calls. */
final class AuthAdmin {
    static final String PASSWORD = "open-sesame";

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final URI endpoint;
    private String token;

    AuthAdmin(URI endpoint) {
        this.endpoint = endpoint;
    }

    /** Enables authentication for the users root and app. The latter may use the keys from a to y. */
    AuthAdmin enable() throws IOException, InterruptedException {
        for (String name : List.of("root", "app")) {
            post("user/add", "{'name':'" + name + "','password':'" + PASSWORD + "'}");
            post("role/add", "{'name':'" + name + "'}");
            post("user/grant", "{'user':'" + name + "','role':'" + name + "'}");
        }
        post("role/grant", "{'name':'app','perm':{'permType':'READWRITE','key':'YQ==','range_end':'eg=='}}");
        post("enable", "{}");
        return this;
    }

    /** Lets the role app commit transactions on etcd. */
    void grantMarkers() throws IOException, InterruptedException {
        String prefix = "\u00f4\u008f\u00bf\u00bfmetastore";
        post(
                "role/grant",
                "{'name':'app','perm':{'permType':'READWRITE','key':'%s','range_end':'%s'}}"
                        .formatted(Checks.base64(prefix + "/"), Checks.base64(prefix + "0")));
    }

    /** Adds another user with the role app. */
    AuthAdmin addAppUser(String name) throws IOException, InterruptedException {
        post("user/add", "{'name':'" + name + "','password':'" + PASSWORD + "'}");
        post("user/grant", "{'user':'" + name + "','role':'app'}");
        return this;
    }

    AuthAdmin logIn() throws IOException, InterruptedException {
        return logIn("root");
    }

    AuthAdmin logIn(String user) throws IOException, InterruptedException {
        token = null;
        token = post("authenticate", "{'name':'" + user + "','password':'" + PASSWORD + "'}")
                .replaceAll("(?s).*\"token\": ?\"([^\"]+).*", "$1");
        return this;
    }

    /** Posts JSON, written with single quotes. */
    String post(String route, String json) throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(
                        endpoint.resolve("/v3/auth/").resolve(route))
                .timeout(Duration.ofSeconds(30))
                .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
        if (token != null) {
            request.header("Authorization", token);
        }
        HttpResponse<String> response = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) {
            throw new IOException(response.body());
        }
        return response.body();
    }
}
