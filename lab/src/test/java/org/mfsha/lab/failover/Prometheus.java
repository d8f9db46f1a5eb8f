package org.mfsha.lab.failover;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.mfsha.lab.Host;
import org.mfsha.lab.system.Commands;
import tools.jackson.jr.ob.JSON;

/**
 * Runs a Prometheus server on a lab host that scrapes the agents every second. The server is stopped together with the
 * lab.
 */
final class Prometheus {
    static final Path PROGRAM = Path.of("/usr/bin/prometheus");

    private static final String ADDRESS = "127.0.0.1:9090";

    private final Host host;

    private Prometheus(Host host) {
        this.host = host;
    }

    /**
     * Starts Prometheus on a host.
     *
     * @param scrapeConfig the scrape configuration for prometheus.yml, as given in docs/how-to/operations.md
     */
    static Prometheus start(Host host, String scrapeConfig) throws IOException {
        Path directory = Files.createDirectory(host.directory().resolve("prometheus"));
        Path configuration = Files.writeString(
                directory.resolve("prometheus.yml"), "global:\n  scrape_interval: 1s\n" + scrapeConfig);
        Commands.start(
                host.namespace()
                        .inside(List.of(
                                PROGRAM.toString(),
                                "--config.file=" + configuration,
                                "--storage.tsdb.path=" + directory.resolve("data"),
                                "--web.listen-address=" + ADDRESS)),
                host.logDirectory().resolve("prometheus.log"));
        return new Prometheus(host);
    }

    /** Returns the number of time series that an expression currently yields, or 0 while Prometheus is starting. */
    int countSeries(String expression) throws IOException, InterruptedException {
        Commands.Result response = Commands.tryRun(host.namespace()
                .inside(List.of(
                        "curl",
                        "-sG",
                        "--data-urlencode",
                        "query=" + expression,
                        "http://" + ADDRESS + "/api/v1/query")));
        if (!response.output().startsWith("{")) {
            return 0; // Prometheus is not listening yet, or replied "Service Unavailable".
        }
        Map<String, Object> json = JSON.std.mapFrom(response.output());
        if (json.get("data") instanceof Map<?, ?> data && data.get("result") instanceof List<?> result) {
            return result.size();
        }
        throw new IOException(expression + ": " + response.output());
    }

    /**
     * Returns all PromQL expressions of a Grafana dashboard, with its variables set to the only cluster and a rate
     * interval of 30 s.
     */
    static List<String> expressions(Path dashboard) throws IOException {
        List<String> found = new ArrayList<>();
        collect(JSON.std.anyFrom(Files.readString(dashboard)), found);
        return found.stream()
                .map(expression -> expression.replace("$job", "mfsha").replace("$__rate_interval", "30s"))
                .toList();
    }

    private static void collect(Object json, List<String> found) {
        switch (json) {
            case Map<?, ?> map -> {
                if (map.get("expr") instanceof String expression) {
                    found.add(expression);
                }
                map.values().forEach(value -> collect(value, found));
            }
            case List<?> list -> list.forEach(element -> collect(element, found));
            case null, default -> {}
        }
    }
}
