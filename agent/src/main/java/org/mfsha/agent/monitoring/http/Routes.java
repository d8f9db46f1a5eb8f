package org.mfsha.agent.monitoring.http;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.workers.Failures;

/** Routes HTTP requests to the health checks, the status page, the JSON endpoints and the metrics. Thread-safe. */
final class Routes {
    private static final Set<String> ALLOWED_METHODS = Set.of("GET", "HEAD", "OPTIONS");

    private final Supplier<Optional<Snapshot>> snapshots;
    private final Overview overview;
    private final AllowedOrigins allowedOrigins;
    private final StatusPage page;

    /** @param snapshots supplies the current snapshot, or empty if the agent is too busy to provide one */
    Routes(Supplier<Optional<Snapshot>> snapshots, Overview overview, AllowedOrigins allowedOrigins) {
        this.snapshots = snapshots;
        this.overview = overview;
        this.allowedOrigins = allowedOrigins;
        this.page = StatusPage.load(overview.agents().values());
    }

    /** Returns the response to a request. An invalid request gets an error response that explains the problem. */
    Response handle(Request request) {
        if (!ALLOWED_METHODS.contains(request.method())) {
            return Response.text(
                            Response.METHOD_NOT_ALLOWED,
                            "method " + request.method() + " is not allowed: the HTTP interface is read-only")
                    .withHeader("Allow", "GET, HEAD, OPTIONS");
        }
        try {
            Response response =
                    health(request).or(() -> redirectUntrustedHost(request)).orElseGet(() -> content(request));
            return request.origin()
                    .filter(allowedOrigins::allows)
                    .map(origin -> response.withHeader("Access-Control-Allow-Origin", origin))
                    .orElse(response);
        } catch (IllegalArgumentException e) {
            return Response.text(Response.BAD_REQUEST, Failures.message(e));
        }
    }

    /**
     * Handles the health checks. They accept any {@code Host} header, because load balancers set their own and the
     * identity of the leader is not secret.
     */
    private Optional<Response> health(Request request) {
        Optional<Long> lag = request.numberParameter("lag");
        return switch (request.path()) {
            case "/leader" -> Optional.of(check(Health::leader));
            case "/standby" -> Optional.of(check(snapshot -> Health.standby(snapshot, lag)));
            case "/readyz" -> Optional.of(check(snapshot -> Health.ready(snapshot, lag)));
            case "/redundant" -> Optional.of(check(Health::redundant));
            case "/healthz" -> Optional.of(check(Health::alive));
            default -> Optional.empty();
        };
    }

    private Response check(Function<Snapshot, Health.Result> health) {
        return withSnapshot(snapshot -> {
            Health.Result result = health.apply(snapshot);
            return Response.text(result.passed() ? Response.OK : Response.UNAVAILABLE, result.message());
        });
    }

    private Response withSnapshot(Function<Snapshot, Response> handler) {
        return snapshots
                .get()
                .map(handler)
                .orElseGet(() -> Response.text(
                        Response.UNAVAILABLE, "the status is not available: the agent is busy or shutting down"));
    }

    /**
     * Redirects a request for a host name that an attacker could control to the node's IP address. This defeats DNS
     * rebinding, because CORS prevents the attacker's page from reading the response there.
     */
    private static Optional<Response> redirectUntrustedHost(Request request) {
        return request.host()
                .filter(AllowedOrigins::isUntrustedHost)
                .map(_ -> Response.text(
                                Response.TEMPORARY_REDIRECT,
                                "redirecting to " + request.canonicalUrl() + " (use curl -L to follow redirects)")
                        .withHeader("Location", request.canonicalUrl()));
    }

    private Response content(Request request) {
        return switch (request.path()) {
            case "/" -> page.toResponse();
            case "/status" -> withSnapshot(snapshot -> Response.json(snapshot.status()));
            case "/history" ->
                withSnapshot(snapshot -> Response.json(
                        snapshot.takeovers().stream().map(RecordJson::toMap).toList()));
            case "/overview" -> {
                long after = request.numberParameter("after").orElse(0L);
                yield withSnapshot(snapshot -> Response.json(overview.toMap(snapshot, after)));
            }
            case "/metrics" ->
                withSnapshot(snapshot ->
                        new Response(Response.OK, Metrics.CONTENT_TYPE, Metrics.format(snapshot), Map.of()));
            default ->
                Response.text(
                        Response.NOT_FOUND,
                        "not found; available paths: / /status /history /metrics /leader /standby /readyz /healthz"
                                + " /redundant");
        };
    }
}
