package org.mfsha.agent.monitoring.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.node.status.Impact;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.Scope;
import org.mfsha.node.status.Severity;
import org.mfsha.node.status.StatusExamples;

/**
 * Validates the agent's metrics and the packaged alert rules and Grafana dashboard with promtool, and checks that they
 * are consistent.
 */
final class PrometheusIT {
    private static final Path PACKAGING = Path.of(System.getProperty("mfsha.root"), "packaging");
    private static final Path ALERTS = PACKAGING.resolve("prometheus/alerts.yml");
    private static final Path DASHBOARD = PACKAGING.resolve("grafana/mfsha.json");
    private static final Path PROMTOOL = Path.of("/usr/bin/promtool");
    private static final Pattern METRIC = Pattern.compile("\\b(?:mfsha|process)_[a-z_]+\\b");

    @TempDir
    private Path directory;

    private static void promtool(Path input, String... arguments) throws IOException, InterruptedException {
        assumeTrue(Files.isExecutable(PROMTOOL), "scripts/setup --tests installs " + PROMTOOL);
        List<String> command = new ArrayList<>(List.of(PROMTOOL.toString()));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command)
                .redirectInput(input.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
    }

    private static Set<String> unknownMetrics(String text) {
        Set<String> known = Metrics.ALL.stream().map(Metric::name).collect(Collectors.toSet());
        Set<String> unknown = new TreeSet<>();
        for (Matcher names = METRIC.matcher(text); names.find(); ) {
            if (!known.contains(names.group())) {
                unknown.add(names.group());
            }
        }
        return unknown;
    }

    @Test
    void metricsFollowPrometheusConventions() throws Exception {
        for (String node : List.of("m1", "w1")) {
            Path text = Files.writeString(directory.resolve(node), Metrics.format(Snapshots.seenBy(node)));
            promtool(text, "check", "metrics");
        }
    }

    @Test
    void recoveryMetricsFollowTheConventions() throws Exception {
        String text = Metrics.format(Snapshots.recovering(StatusExamples.registering(9_000)));

        promtool(Files.writeString(directory.resolve("metrics"), text), "check", "metrics");
    }

    @Test
    void alertRulesAreValidAndUseExistingMetrics() throws Exception {
        assertThat(unknownMetrics(Files.readString(ALERTS))).isEmpty();
        promtool(ALERTS, "check", "rules", ALERTS.toString());
    }

    @Test
    void everyAlertHasDurationSeveritySummaryAndCommand() throws IOException {
        String[] alerts = Files.readString(ALERTS).split("- alert: ", -1);
        assertThat(alerts).hasSizeGreaterThan(5);
        for (String alert : List.of(alerts).subList(1, alerts.length)) {
            assertThat(alert).contains("for: ", "severity: ", "summary: ", "command: ");
        }
    }

    @Test
    void alertRulesPassTheirUnitTests() throws Exception {
        Path testCases = PACKAGING.resolve("prometheus/alerts-test.yml");

        promtool(testCases, "test", "rules", testCases.toString());
    }

    /** Passes the agent's own sample of each problem to the rules. A reboot must fit into the nine minutes. */
    @Test
    void everyProblemRaisesOneAlertWithItsSeverityInTime() throws Exception {
        StringBuilder series = new StringBuilder();
        List<ProblemId> ids = Stream.of(ProblemId.values())
                .filter(id -> id.scope() != Scope.DOCTOR)
                .toList();
        for (ProblemId id : ids) {
            String sample = Metrics.format(Snapshots.withProblem(id))
                    .lines()
                    .filter(line -> line.startsWith("mfsha_problems{") && line.endsWith(" 1"))
                    .findFirst()
                    .orElseThrow();
            series.append("  - { series: '%s', values: '1x200' }\n".formatted(sample.replace(" 1", "")));
        }
        Set<Impact> urgent = Set.of(Impact.OUTAGE, Impact.DATA_AT_RISK);
        String test = "rule_files: [" + ALERTS + "]\nevaluation_interval: 10s\ntests:\n- interval: 10s\n"
                + "  input_series:\n" + series + "  promql_expr_test:\n"
                + firing("10s", ids, _ -> false)
                + firing("20s", ids, id -> urgent.contains(id.impact()))
                + firing("9m", ids, id -> urgent.contains(id.impact()))
                + firing("10m", ids, id -> id.severity() == Severity.CRITICAL)
                + firing("30m", ids, _ -> true);
        Path file = Files.writeString(directory.resolve("problems.yml"), test);

        promtool(file, "test", "rules", file.toString());
    }

    private static String firing(String time, List<ProblemId> ids, Predicate<ProblemId> expected) {
        // All outages share one alert, which has no ID.
        return "  - expr: count by (id, severity) (ALERTS{alertstate='firing', id!=''}"
                + " or mfsha_problems{impact='outage'}"
                + " and on (severity) ALERTS{alertstate='firing', alertname='MfshaOutage'})\n    eval_time: " + time
                + "\n    exp_samples: "
                + ids.stream()
                        .filter(expected)
                        .map(id -> "{ labels: '{id=\"%s\", severity=\"%s\"}', value: 1 }"
                                .formatted(id.label(), RecordJson.label(id.severity())))
                        .toList()
                + "\n";
    }

    /** Wraps each panel expression in a recording rule, so that promtool can validate it. */
    @Test
    void dashboardExpressionsAreValidAndUseExistingMetrics() throws Exception {
        List<String> expressions = new ArrayList<>();
        collect(RecordJson.parse(Object.class, Files.readString(DASHBOARD)), expressions);
        assertThat(expressions).hasSizeGreaterThan(5);
        assertThat(unknownMetrics(String.join("\n", expressions))).isEmpty();

        StringBuilder rules = new StringBuilder("groups:\n- name: panels\n  rules:\n");
        for (String expression : expressions) {
            rules.append("  - record: panel_")
                    .append(rules.length()) // Any unique suffix will do.
                    .append("\n    expr: ")
                    .append(RecordJson.toLine(expression.replace("$__rate_interval", "5m")))
                    .append('\n');
        }
        Path file = Files.writeString(directory.resolve("rules.yml"), rules);
        promtool(file, "check", "rules", file.toString());
    }

    private static void collect(Object json, List<String> expressions) {
        if (json instanceof Map<?, ?> map) {
            map.forEach((name, value) -> {
                if (name.equals("expr")) {
                    expressions.add(value.toString());
                } else {
                    collect(value, expressions);
                }
            });
        } else if (json instanceof List<?> list) {
            list.forEach(each -> collect(each, expressions));
        }
    }
}
