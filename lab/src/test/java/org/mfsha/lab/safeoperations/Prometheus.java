package org.mfsha.lab.safeoperations;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Json;

/**
 * Runs a Prometheus server on a lab host, with the configuration from the guide and the shipped alerting
 * rules. The server is stopped together with the lab.
 */
final class Prometheus {
    private static final Path PROGRAM = Path.of("/usr/bin/prometheus");
    private static final Path ROOT = Path.of(System.getProperty("mfsha.root", ""));
    private static final String ADDRESS = "127.0.0.1:9090";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    private final Host host;

    private Prometheus(Host host) {
        this.host = host;
    }

    /** Starts Prometheus on a client, and waits until it has scraped all three agents. */
    static Prometheus start(Cluster cluster) throws IOException, InterruptedException, TimeoutException {
        assumeTrue(Files.isExecutable(PROGRAM), "scripts/setup --tests installs " + PROGRAM);
        String guide = Files.readString(ROOT.resolve("docs/guide/monitoring.md"));
        int start = guide.indexOf("scrape_configs:");
        Host host = cluster.lab().host("client1");
        Path directory = Files.createDirectory(host.directory().resolve("prometheus"));
        Files.copy(ROOT.resolve("packaging/prometheus/alerts.yml"), directory.resolve("alerts.yml"));
        Path configuration = Files.writeString(
                directory.resolve("prometheus.yml"), guide.substring(start, guide.indexOf("```", start)));
        Commands.start(
                host.namespace()
                        .inside(List.of(
                                PROGRAM.toString(),
                                "--config.file=" + configuration,
                                "--storage.tsdb.path=" + directory.resolve("data"),
                                "--web.listen-address=" + ADDRESS)),
                host.logDirectory().resolve("prometheus.log"));
        var prometheus = new Prometheus(host);
        Await.until(
                "Prometheus to start",
                Cluster.TIMEOUT,
                () -> prometheus.get("/-/ready").exit() == 0);
        Await.until(
                "Prometheus to scrape every agent",
                Cluster.TIMEOUT,
                () -> prometheus.query("mfsha_info").size() == 3);
        return prometheus;
    }

    /** Returns the labels of each time series that an expression currently yields. */
    List<String> query(String expression) throws IOException, InterruptedException {
        Commands.Result response = get("/api/v1/query?query=" + URLEncoder.encode(expression, StandardCharsets.UTF_8));
        if (response.exit() == 0
                && Json.parseObject(response.output()).get("data") instanceof Map<?, ?> data
                && data.get("result") instanceof List<?> result) {
            return result.stream()
                    .map(series -> String.valueOf(((Map<?, ?>) series).get("metric")))
                    .toList();
        }
        throw new IOException(expression + ": " + response.output());
    }

    /** Waits until an expression yields a time series, or until it yields none. Returns the last result. */
    List<String> await(String expression, boolean present, Duration timeout) throws IOException, InterruptedException {
        try {
            return Await.value((present ? "" : "the end of ") + expression, timeout, () -> {
                Thread.sleep(POLL_INTERVAL); // Each query starts a process, and results change only every few seconds.
                return Optional.of(query(expression)).filter(found -> found.isEmpty() != present);
            });
        } catch (TimeoutException timedOut) {
            throw new AssertionError(
                    timedOut.getMessage() + "; alerts: " + query("ALERTS") + "; problems: "
                            + query("mfsha_problems > 0"),
                    timedOut);
        }
    }

    private Commands.Result get(String path) throws IOException, InterruptedException {
        return Commands.tryRun(host.namespace().inside(List.of("curl", "-sSf", "http://" + ADDRESS + path)));
    }

    /**
     * Returns all PromQL expressions of a Grafana dashboard, with its variables set to the only cluster and a rate
     * interval of 30 s.
     */
    static List<String> expressions(Path dashboard) throws IOException {
        List<String> found = new ArrayList<>();
        collect(Json.parseObject(Files.readString(dashboard)), found);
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
