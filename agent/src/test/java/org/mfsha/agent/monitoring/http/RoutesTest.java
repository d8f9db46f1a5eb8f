package org.mfsha.agent.monitoring.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.TestJson;

final class RoutesTest {
    private static final String M1 = "http://10.77.0.11:9431";

    private Optional<Snapshot> snapshot = Optional.of(Snapshots.seenBy("m2"));
    private final Routes routes =
            new Routes(new Overview(Map.of("m1", M1, "m2", "http://10.77.0.12:9431")), new AllowedOrigins(Set.of(M1)));

    private Response request(String method, String path, String query, String host, Optional<String> origin) {
        String target = query.isEmpty() ? path : path + "?" + query;
        var local = new InetSocketAddress(InetAddress.ofLiteral("10.77.0.12"), 9431);
        return routes.handle(Request.of(method, target, local, Optional.of(host), origin), snapshot);
    }

    private Response request(String method, String path) {
        return request(method, path, "", "m2:9431", Optional.empty());
    }

    private Response get(String path, String query) {
        return request("GET", path, query, "m2:9431", Optional.empty());
    }

    private Response getFrom(String origin) {
        return request("GET", "/overview", "", "10.77.0.12:9431", Optional.of(origin));
    }

    @Test
    void statusAndHistoryOmitNamesOfLostFiles() {
        Response response = get("/status", "");

        assertThat(RecordJson.parse(Status.class, response.body()))
                .isEqualTo(Snapshots.seenBy("m2").status());
        assertThat(response.body()).contains("\"lostCount\":7").doesNotContain("payroll");
        assertThat(get("/history", "").body()).contains("lease-lost").doesNotContain("payroll");
    }

    @Test
    void healthCheckReturnsStatusCodeAndReason() {
        assertThat(get("/leader", ""))
                .returns(503, Response::status)
                .returns("m2 is not serving; the leader is m1\n", Response::body);
        assertThat(get("/standby", "lag=5")).returns(200, Response::status);
        assertThat(get("/standby", "lag=2")).returns(503, Response::status);
        assertThat(get("/readyz", "")).returns(200, Response::status);
        assertThat(get("/healthz", "")).returns(200, Response::status);
    }

    @Test
    void rejectsInvalidParameterPathAndMethod() {
        assertThat(get("/standby", "lag=far"))
                .returns(400, Response::status)
                .returns(
                        "invalid parameter lag=far: expected a non-negative integer, for example lag=1000\n",
                        Response::body);
        assertThat(get("/nothing", "").status()).isEqualTo(404);
        assertThat(request("DELETE", "/status"))
                .returns(405, Response::status)
                .returns(Map.of("Allow", "GET, HEAD, OPTIONS"), Response::headers);
    }

    @Test
    void sendsCorsHeaderOnlyToAllowedOrigins() {
        for (String allowed : List.of(M1, "http://mfsmaster:9431", "http://localhost:8080")) {
            assertThat(getFrom(allowed).headers()).as(allowed).containsEntry("Access-Control-Allow-Origin", allowed);
        }
        for (String denied : List.of(
                "http://evil.example", "http://10.77.0.9:9431", "http://[2001:db8::66]:9431", "https://evil", "null")) {
            assertThat(getFrom(denied).headers()).as(denied).isEmpty();
        }
    }

    /**
     * The owner of such a domain could point it at this host after a browser has loaded a page from it (DNS rebinding).
     */
    @Test
    void redirectsAllButHealthChecksForUntrustedHostName() {
        for (String path : List.of("/", "/status", "/history", "/overview", "/metrics")) {
            assertThat(request("GET", path, "", "m2.evil.example:9431", Optional.empty()))
                    .returns(307, Response::status)
                    .returns(Map.of("Location", "http://10.77.0.12:9431" + path), Response::headers);
        }
        assertThat(request("GET", "/readyz", "", "m2.corp.example", Optional.empty())
                        .status())
                .isEqualTo(200);
    }

    @Test
    void servesStatusForIpAddressOrSingleLabelHostName() {
        for (String host : List.of("10.77.0.12", "10.77.0.12:9431", "mfsmaster:9431", "localhost:8080")) {
            assertThat(request("GET", "/status", "", host, Optional.empty()).status())
                    .as(host)
                    .isEqualTo(200);
        }
    }

    @Test
    void returns503WhenSnapshotIsUnavailable() {
        snapshot = Optional.empty();

        for (String path : List.of("/leader", "/healthz", "/status", "/metrics")) {
            assertThat(get(path, "")).as(path).returns(503, Response::status);
        }
        assertThat(get("/", "").status()).isEqualTo(200);
    }

    @Test
    void overviewHasTheRecentTakeoversWithoutNamesOfLostFiles() {
        String body = get("/overview", "").body();

        assertThat((List<?>) TestJson.parseObject(body).get("takeovers"))
                .hasSameSizeAs(snapshot.orElseThrow().takeovers());
        assertThat(body).doesNotContain("payroll");
    }

    /** The status page forms the anchors by the same rule. */
    @Test
    void servesTheSectionOfTheManualForEveryProblem() {
        for (ProblemId id : ProblemId.values()) {
            String anchor =
                    id.guideSection().toLowerCase(Locale.ROOT).replace(' ', '-').replaceAll("[^\\w-]", "");
            Response page = get("/docs/" + id.guide().file(), "");

            assertThat(page.contentType()).as(id.label()).startsWith("text/html");
            assertThat(page.body().contains(" id=\"" + anchor))
                    .as(id.guideReference())
                    .isTrue();
            assertThat(page.headers().get("Content-Security-Policy")).doesNotContain("script-src");
        }
    }

    @Test
    void servesPicturesOfTheManualButNoOtherResource() {
        assertThat(get("/docs/overview.svg", "").contentType()).isEqualTo("image/svg+xml");
        for (String path : List.of("/docs/../README.md", "/../page.js", "/docs/guide/absent.md", "/docs/guide")) {
            assertThat(get(path, "").status()).as(path).isEqualTo(404);
        }
    }
}
