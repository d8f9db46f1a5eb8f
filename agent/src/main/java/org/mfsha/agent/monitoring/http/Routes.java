package org.mfsha.agent.monitoring.http;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.workers.Failures;

/** Routes HTTP requests to the health checks, the status page, the JSON endpoints and the metrics. Not thread-safe. */
final class Routes {
    private static final Set<String> ALLOWED_METHODS = Set.of("GET", "HEAD", "OPTIONS");
    private static final Response NOT_FOUND = Response.text(
            Response.NOT_FOUND,
            "not found; available paths: / /status /history /metrics /leader /standby /readyz /healthz /redundant");

    private final Overview overview;
    private final AllowedOrigins allowedOrigins;
    private final Response page;
    private final Manual manual = new Manual();

    /** The history can have megabytes and rarely changes, so all requests share one response. */
    private List<TakeoverRecord> takeovers = List.of();

    private Response history = Response.json(List.of());

    Routes(Overview overview, AllowedOrigins allowedOrigins) {
        this.overview = overview;
        this.allowedOrigins = allowedOrigins;
        this.page = Pages.statusPage(overview.agents().values());
    }

    /**
     * Returns the response to a request. An invalid request gets an error response that explains the problem.
     *
     * @param current the current snapshot, or empty if the agent is too busy to provide one
     */
    Response handle(Request request, Optional<Snapshot> current) {
        if (!ALLOWED_METHODS.contains(request.method())) {
            return Response.text(
                            Response.METHOD_NOT_ALLOWED,
                            "method " + request.method() + " is not allowed: the HTTP interface is read-only")
                    .withHeader("Allow", "GET, HEAD, OPTIONS");
        }
        try {
            Response response = health(request, current)
                    .or(() -> redirectUntrustedHost(request))
                    .orElseGet(() -> content(request, current));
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
    private Optional<Response> health(Request request, Optional<Snapshot> current) {
        Optional<Long> lag = request.numberParameter("lag");
        return switch (request.path()) {
            case "/leader" -> Optional.of(check(current, Health::leader));
            case "/standby" -> Optional.of(check(current, snapshot -> Health.standby(snapshot, lag)));
            case "/readyz" -> Optional.of(check(current, snapshot -> Health.ready(snapshot, lag)));
            case "/redundant" -> Optional.of(check(current, Health::redundant));
            case "/healthz" -> Optional.of(check(current, Health::alive));
            default -> Optional.empty();
        };
    }

    private static Response check(Optional<Snapshot> current, Function<Snapshot, Health.Result> health) {
        return withSnapshot(current, snapshot -> {
            Health.Result result = health.apply(snapshot);
            return Response.text(result.passed() ? Response.OK : Response.UNAVAILABLE, result.message());
        });
    }

    private static Response withSnapshot(Optional<Snapshot> current, Function<Snapshot, Response> handler) {
        return current.map(handler)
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

    private Response content(Request request, Optional<Snapshot> current) {
        return switch (request.path()) {
            case "/" -> page;
            case "/status" -> withSnapshot(current, snapshot -> Response.json(snapshot.status()));
            case "/history" -> withSnapshot(current, this::history);
            case "/overview" -> withSnapshot(current, snapshot -> Response.json(overview.toMap(snapshot)));
            case "/metrics" ->
                withSnapshot(
                        current, snapshot -> new Response(Response.OK, Metrics.CONTENT_TYPE, Metrics.format(snapshot)));
            default -> manual.find(request.path()).orElse(NOT_FOUND);
        };
    }

    private Response history(Snapshot snapshot) {
        if (!snapshot.takeovers().equals(takeovers)) {
            history = Response.json(snapshot.takeovers());
            takeovers = snapshot.takeovers();
        }
        return history;
    }
}
