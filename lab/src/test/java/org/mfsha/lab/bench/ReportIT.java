package org.mfsha.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.lab.bench.Plan.Case;
import org.mfsha.lab.bench.Plan.Tool;
import org.mfsha.lab.bench.Plan.Trial;
import org.mfsha.lab.experiment.Experiment;

/** Tests the report and the charts that {@code bin/bench-report} generates from benchmark results. */
class ReportIT {
    private static final Path ROOT = Path.of(System.getProperty("mfsha.root", ""));

    private static final String LOSSES = """
            {"good": false, "broken": ["after fault 7: <no> leader"], "rounds": [{"number": 1}], "steps":
             {"master-killed": {"runs": 200, "acknowledged": 123456, "missing": 0, "missing_without_excuse": 0, "io_errors": 0,
               "takeover_ms": {"count": 200, "median": 116.0, "p95": 140.0, "worst": 166.0}}}}
            """;
    private static final String DEMO = """
            {"steps": {"host-loss": {"runs": 10, "missing": 0, "missing_without_excuse": 0, "io_errors": 0,
               "takeover_ms": {"median": 572, "worst": 650}}}, "runs": []}
            """;

    @TempDir
    private Path directory;

    private Path build;
    private Path docs;

    @BeforeEach
    void setUpPaths() {
        build = directory.resolve("build");
        docs = directory.resolve("docs");
    }

    private String report(String... options) throws IOException, InterruptedException {
        Path program = ROOT.resolve("bin/bench-report");
        List<String> command = new ArrayList<>(List.of(program.toString(), "--build", build.toString()));
        command.addAll(List.of(options));
        command.add(docs.toString());
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return process.waitFor() == 0 ? Files.readString(docs.resolve("benchmarks.md")) : output;
    }

    private String report(Results results) throws IOException, InterruptedException {
        Experiment.writeJson(build.resolve("bench/results.json"), results.toJson());
        return report("--no-charts");
    }

    /** Returns the table row of a performance target, which shows the measured value and whether the target was met. */
    private String targetRow(Results results, String text) throws IOException, InterruptedException {
        return report(results)
                .lines()
                .filter(line -> line.startsWith("|") && line.contains(text))
                .findFirst()
                .orElseThrow();
    }

    private static Results mixedResults() {
        Results results = SampleResults.fault(SampleResults.NONE, Tool.HOW_TO, Case.HOST_LOSS, 9400, 9400);
        results = SampleResults.fault(results, Tool.MFSHA, Case.HOST_LOSS, 600, 1100);
        results = SampleResults.fault(results, Tool.MFSHA_UCARP, Case.HOST_LOSS, 4800, 5500);
        results = SampleResults.undetected(results, new Trial(1, Tool.HOW_TO, Case.MASTER_HUNG, Plan.SMALL));
        results = SampleResults.fault(results, Tool.MFSHA, Case.MASTER_HUNG, 3600, 4100);
        return SampleResults.overhead(results, 1, 2000, 1900, 4);
    }

    @Test
    void reportShowsRatiosBeforeAbsoluteTimesAndListsEveryRun() throws Exception {
        String text = report(mixedResults());
        assertThat(text)
                .contains("| host lost | 10 thousand | how-to | 16 | 8.5 |")
                .contains("| host lost | 10 thousand | mfsha-ucarp | 8.0 | 5.0 |")
                .contains("| mfsmaster hung | 10 thousand | how-to | not detected | not detected |")
                .contains("| host lost | 10 thousand | how-to | 1 | 9.4 | 9.4 |")
                .contains("| 1 | host lost | 10 thousand | mfsha | recovered | 600 | 1100 |")
                .contains("MISSED")
                .contains("| kernel | 6.18 |");
        assertThat(text.indexOf("| metadata stall ratio |"))
                .isPositive()
                .isLessThan(text.indexOf("## Application stalls"));
        assertThat(text.lines()).noneMatch(line -> line.contains("None") || line.contains("nan"));
    }

    @Test
    void includesLossAndDemoResultsAndKeepsThemWhenNotRerun() throws Exception {
        Files.createDirectories(build.resolve("losses"));
        Files.createDirectories(build.resolve("demo-runs"));
        Files.writeString(build.resolve("losses/summary.json"), LOSSES);
        Files.writeString(build.resolve("demo-runs/summary.json"), DEMO);
        String text = report(mixedResults());
        assertThat(text)
                .contains("| master-killed | 200 | 116 / 140 / 166 | 123,456 |", "after fault 7: <no> leader")
                .contains("| host-loss | 10 |", "572 / 650");
        assertThat(docs.resolve("benchmarks/losses.json")).content().isEqualTo(LOSSES);
        build = directory.resolve("elsewhere");
        assertThat(report("--no-charts")).isEqualTo(text);
    }

    @Test
    void documentsAgreeWithCommittedRawData() throws Exception {
        docs = ROOT.resolve("docs");

        assertThat(report("--check")).startsWith("# Benchmarks");
    }

    @Test
    void checkNamesTablesFiguresAndChartsThatDisagreeWithRawData() throws Exception {
        Path assets = Files.createDirectories(docs.resolve("benchmarks"));
        try (Stream<Path> files = Files.list(ROOT.resolve("docs/benchmarks"))) {
            for (Path file : files.toList()) {
                Files.copy(file, assets.resolve(file.getFileName()));
            }
        }
        Path recovery = assets.resolve("recovery.json");
        Files.writeString(recovery, Files.readString(recovery).replaceAll("\"read\" ?: ?[0-9.]+", "\"read\": 77000"));

        assertThat(report("--check"))
                .contains(
                        "scaling.svg was drawn from other data",
                        "| 77.0 (77.0 to 77.0) |",
                        "README.md",
                        ">77.0 s</span>");
    }

    /** The expected ranks are those of the sign test at the 10 % level. */
    @ParameterizedTest
    @CsvSource({
        "5, 3.0 (1.0 to 5.0) |",
        "7, 4.0 (1.0 to 7.0) |",
        "8, '4.5 (2.0 to 7.0), worst 8.0'",
        "20, '10.5 (6.0 to 15.0), worst 20.0'"
    })
    void showsConfidenceIntervalOfMedian(int runs, String expected) throws Exception {
        Results results = SampleResults.NONE;
        for (int run = 1; run <= runs; run++) {
            results = recovery(results, run, 20_000, run * 1000L, Map.of());
        }
        Experiment.writeJson(build.resolve("bench/recovery.json"), results.toJson());

        assertThat(report("--no-charts")).contains("| mfsha | " + runs + " | " + expected);
    }

    @Test
    void writesNoReportWithoutResults() throws Exception {
        assertThat(report("--no-charts")).contains("run `make bench` first");
        assertThat(docs.resolve("benchmarks.md")).doesNotExist();
    }

    @Test
    void chartsAreWellFormedSelfContainedAndSupportDarkMode() throws Exception {
        assumeGnuplot();
        Experiment.writeJson(build.resolve("bench/results.json"), mixedResults().toJson());
        report();
        for (String chart : new String[] {"stalls.svg", "takeover.svg"}) {
            Path file = docs.resolve("benchmarks").resolve(chart);
            DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(file.toFile());
            assertThat(Files.readString(file).replaceAll("http://www.w3.org/[a-z0-9/]*", ""))
                    .doesNotContain("http", "url(")
                    .contains("prefers-color-scheme: dark");
        }
        assertThat(docs.resolve("benchmarks/stalls.svg")).content().contains("not detected in 20 s", "0.60 / 1.1");
        assertThat(docs.resolve("benchmarks/takeover.svg")).content().contains("open-gate-to-listening");
    }

    @Test
    void omitsChartWithoutData() throws Exception {
        assumeGnuplot();
        Experiment.writeJson(
                build.resolve("bench/results.json"), SampleResults.idle(20, 20).toJson());
        assertThat(report()).contains("| met |");
        assertThat(docs.resolve("benchmarks/stalls.svg")).doesNotExist();
    }

    private static void assumeGnuplot() {
        assumeThat(System.getenv("PATH").split(":"))
                .as("gnuplot is installed")
                .anyMatch(path -> Files.exists(Path.of(path, "gnuplot")));
    }

    @Test
    void reportsUnmeasuredTargetsAsNeitherMetNorMissed() throws Exception {
        assertThat(report(SampleResults.NONE))
                .contains("| not measured | unknown |")
                .doesNotContain("| met |", "| MISSED |");
    }

    @Test
    void evaluatesHostLossTargetByMedianRatio() throws Exception {
        assertThat(targetRow(hostLoss(8000, 1000), "10 thousand inodes: at least 8"))
                .endsWith("| met |");
        assertThat(targetRow(hostLoss(7900, 1000), "10 thousand inodes: at least 8"))
                .endsWith("| 7.9 times: 1.0 s instead of 7.9 s | MISSED |");
    }

    @Test
    void allowsTwiceTheGateTimeAtTenMillionInodesAndPoolsAllCases() throws Exception {
        assertThat(targetRow(gateTimes(5, 10), "opening the gate")).endsWith("| met |");
        assertThat(targetRow(gateTimes(5, 11), "opening the gate")).endsWith("| MISSED |");
        Results more = SampleResults.fault(
                gateTimes(5, 11), new Trial(1, Tool.MFSHA, Case.HANDOVER, Plan.SMALL), 600, 900, 0, 6);
        more = SampleResults.fault(more, new Trial(1, Tool.MFSHA, Case.MASTER_HUNG, Plan.SMALL), 600, 900, 0, 7);
        assertThat(targetRow(more, "opening the gate")).contains("| 1.8 times (11 ms, 6.0 ms) |");
    }

    @Test
    void singleUndetectedHangMissesTarget() throws Exception {
        Results detected = SampleResults.fault(SampleResults.NONE, Tool.MFSHA, Case.MASTER_HUNG, 4000, 4000);
        assertThat(targetRow(detected, "hung")).endsWith("| met |");
        Results oneUndetected =
                SampleResults.undetected(detected, new Trial(1, Tool.MFSHA, Case.MASTER_HUNG, Plan.LARGE));
        assertThat(targetRow(oneUndetected, "hung")).endsWith("| 1 of 2 trials | MISSED |");
    }

    @Test
    void comparesThroughputWithinRunAndEvaluatesThroughputAndLagByMedian() throws Exception {
        // The machine was twice as fast in the second run.
        Results twice =
                SampleResults.overhead(SampleResults.overhead(SampleResults.NONE, 1, 1000, 980, 1), 2, 2000, 1960, 1);
        assertThat(targetRow(twice, "four threads")).contains("| 98.0 % (range 98.0 to 98.0), 2 runs |");
        Results good = SampleResults.overhead(SampleResults.NONE, 1, 1000, 970, 5);
        assertThat(targetRow(good, "four threads")).endsWith("| met |");
        assertThat(targetRow(good, "replication lag")).endsWith("| met |");
        Results bad = SampleResults.overhead(SampleResults.NONE, 1, 1000, 969, 5.1);
        assertThat(targetRow(bad, "four threads")).endsWith("| MISSED |");
        assertThat(targetRow(bad, "replication lag")).endsWith("| MISSED |");
    }

    @Test
    void comparesSynchronousReplicationOverheadWithPostgres() throws Exception {
        Results results = SampleResults.throughputs(Map.of(
                "mfsha-asynchronous",
                1000.0,
                "mfsha-synchronous",
                600.0,
                "postgresql",
                500.0,
                "postgresql-synchronous",
                400.0));
        assertThat(report(results))
                .contains("| 1 | mfsha | 1,000 | 600 | 60.0 %, 1 run |")
                .contains("| 4 | postgresql | 500 | 400 | 80.0 %, 1 run |");
        assertThat(targetRow(results, "synchronous replication, one thread")).endsWith("| MISSED |");
    }

    @Test
    void missesTargetIfAnyIdleAgentExceedsTwoPercentCpu() throws Exception {
        assertThat(targetRow(SampleResults.idle(20, 20), "idle agent")).endsWith("| met |");
        assertThat(targetRow(SampleResults.idle(12, 21), "idle agent")).endsWith("| up to 2.1 % | MISSED |");
    }

    @Test
    void listsCasesInWhichAnotherToolPerformsBetter() throws Exception {
        Results results = SampleResults.fault(SampleResults.NONE, Tool.KEEPALIVED, Case.HANDOVER, 3000, 3000);
        results = SampleResults.fault(results, Tool.MFSHA_UCARP, Case.HANDOVER, 3000, 3000);
        results = SampleResults.fault(results, Tool.MFSHA, Case.HANDOVER, 100, 3500);
        results = SampleResults.fault(results, new Trial(1, Tool.HOW_TO, Case.HOST_LOSS, Plan.SMALL), 9000, 9000, 1, 0);
        results = SampleResults.fault(results, new Trial(1, Tool.MFSHA, Case.HOST_LOSS, Plan.SMALL), 600, 900, 2, 5);
        assertThat(report(results))
                .contains(
                        "Case *switchover*, 10 thousand inodes: the data stall is 3.5 s with mfsha and 3.0 s with keepalived.")
                .contains(
                        "Case *switchover*, 10 thousand inodes: the data stall is 3.5 s with mfsha and 3.0 s with mfsha-ucarp.")
                .contains(
                        "Case *host lost*, 10 thousand inodes: mfsha lost 2 of 10,000 acknowledged operations, how-to lost 1 of 10,000.")
                .doesNotContain("metadata stall is");
    }

    @Test
    void skipsToolThatMissedFaultButReportsSameMissForMfshaWithUcarp() throws Exception {
        Results results =
                SampleResults.undetected(SampleResults.NONE, new Trial(1, Tool.HOW_TO, Case.MASTER_HUNG, Plan.SMALL));
        results = SampleResults.undetected(results, new Trial(1, Tool.MFSHA_UCARP, Case.MASTER_HUNG, Plan.SMALL));
        results =
                SampleResults.fault(results, new Trial(1, Tool.MFSHA, Case.MASTER_HUNG, Plan.SMALL), 4000, 4000, 3, 5);
        assertThat(report(results))
                .contains(
                        "Case *mfsmaster hung*, 10 thousand inodes, mfsha-ucarp: applications did not resume before the"
                                + " timeout in 1 runs.")
                .doesNotContain(" s with how-to", "operations, how-to");
    }

    @Test
    void recoveryDataSetsAreRenderedSideBySideWithoutOtherResults() throws Exception {
        Results small = recovery(SampleResults.NONE, 1, 20_000, 1000, Map.of("2", 40));
        Results after = recovery(recovery(small, 1, 10_000_000, 1200, Map.of("2", 40)), 2, 10_000_000, 1400, Map.of());
        Experiment.writeJson(build.resolve("bench/recovery.json"), after.toJson());
        Experiment.writeJson(
                docs.resolve("benchmarks/recovery-before.json"),
                recovery(small, 1, 10_000_000, 1000, Map.of("1", 3, "2", 37)).toJson());
        assertThat(report("--no-charts"))
                .contains(
                        "| current | 10 million | 4 | 2 | host lost | mfsha | 2 | 1.3 (range 1.2 to 1.4) | 1.3 | 1.30 | met |")
                .contains("| before | 10 million | 4 | 2 | host lost | mfsha | 1 | 1.0 | 1.0 | 1.00 | MISSED |")
                .contains("| 2 EEXIST | 0 | 0 of 40 |", "| 1 EEXIST | 0 | 3 of 40 |")
                .contains("| 20.0 (range 20.0 to 20.0) | 3.2 | 1.00 | 340 |");
        assertThat(docs.resolve("benchmarks/recovery.json")).exists();
    }

    private static Results recovery(Results before, int run, long files, long millis, Map<String, Integer> copies) {
        return before.with(
                new Trial(run, Tool.MFSHA, Case.HOST_LOSS, files, 4, 2),
                List.of(Map.of(
                        "outcome",
                        RecoveryTrial.RECOVERED,
                        "slowest_ms",
                        Map.of("read", millis),
                        "errors",
                        Map.of("EEXIST", 1),
                        "written_chunks_by_copies",
                        copies,
                        "median_master_reply_us",
                        3_200,
                        "listening_ms",
                        500,
                        "registered_ms",
                        20_500)));
    }

    @Test
    void errorsIncludeRetriedRequests() throws Exception {
        Files.createDirectories(build.resolve("demo-runs"));
        Files.writeString(
                build.resolve("demo-runs/summary.json"),
                "{\"steps\": {\"host-loss\": {\"runs\": 10, \"io_errors\": 1, \"repeated\": 2}}}");
        assertThat(report(mixedResults())).contains("| host-loss | 10 | 3 |");
    }

    @Test
    void reportsNumberOfFailedTrials() throws Exception {
        Trial trial = new Trial(1, Tool.MFSHA, Case.HOST_LOSS, Plan.SMALL);
        Map<String, Object> broken = Map.of("outcome", Results.BROKEN, "note", "why", "seconds", 1);
        assertThat(report(SampleResults.NONE.with(trial, List.of(broken))))
                .contains("- 1 trials could not be completed");
    }

    private static Results hostLoss(long howTo, long mfsha) {
        return SampleResults.fault(
                SampleResults.fault(SampleResults.NONE, Tool.HOW_TO, Case.HOST_LOSS, howTo, howTo),
                Tool.MFSHA,
                Case.HOST_LOSS,
                mfsha,
                mfsha);
    }

    private static Results gateTimes(long small, long huge) {
        Results results = SampleResults.fault(
                SampleResults.NONE, new Trial(1, Tool.MFSHA, Case.HOST_LOSS, Plan.SMALL), 600, 900, 0, small);
        return SampleResults.fault(results, new Trial(1, Tool.MFSHA, Case.HOST_LOSS, Plan.HUGE), 600, 900, 0, huge);
    }
}
