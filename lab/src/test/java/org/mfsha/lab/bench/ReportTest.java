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
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.bench.Plan.Case;
import org.mfsha.lab.bench.Plan.Tool;
import org.mfsha.lab.bench.Plan.Trial;
import org.mfsha.lab.experiment.Experiment;

/** What {@code bin/bench-report} makes of results. */
class ReportTest {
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
    void layOut() {
        build = directory.resolve("build");
        docs = directory.resolve("docs");
    }

    private String report(String... options) throws IOException, InterruptedException {
        Path program = Path.of(System.getProperty("mfsha.root", "")).resolve("bin/bench-report");
        List<String> command = new ArrayList<>(List.of(program.toString(), "--build", build.toString()));
        command.addAll(List.of(options));
        command.add(docs.toString());
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return process.waitFor() == 0 ? Files.readString(docs.resolve("benchmarks.md")) : said;
    }

    private String report(Results results) throws IOException, InterruptedException {
        Experiment.write(build.resolve("bench/results.json"), results.toJson());
        return report("--no-charts");
    }

    /** The line about a goal, with what was measured and whether that is enough. */
    private String goal(Results results, String words) throws IOException, InterruptedException {
        return report(results)
                .lines()
                .filter(line -> line.startsWith("|") && line.contains(words))
                .findFirst()
                .orElseThrow();
    }

    private static Results several() {
        Results results = Samples.fault(Samples.NONE, Tool.HOW_TO, Case.HOST_LOSS, 9400, 9400);
        results = Samples.fault(results, Tool.MFSHA, Case.HOST_LOSS, 600, 1100);
        results = Samples.fault(results, Tool.MFSHA_UCARP, Case.HOST_LOSS, 4800, 5500);
        results = Samples.unnoticed(results, new Trial(1, Tool.HOW_TO, Case.MASTER_HUNG, Plan.SMALL));
        results = Samples.fault(results, Tool.MFSHA, Case.MASTER_HUNG, 3600, 4100);
        return Samples.costs(results, 1, 2000, 1900, 4);
    }

    @Test
    void theDocumentHasRatiosBeforeTimesAndEveryRun() throws Exception {
        String text = report(several());
        assertThat(text)
                .contains("| host lost | 10 thousand | how-to | 16 | 8.5 |")
                .contains("| host lost | 10 thousand | mfsha-ucarp | 8.0 | 5.0 |")
                .contains("| mfsmaster hung | 10 thousand | how-to | not noticed | not noticed |")
                .contains("| host lost | 10 thousand | how-to | 1 | 9.4 | 9.4 |")
                .contains("| 1 | host lost | 10 thousand | mfsha | recovered | 600 | 1100 |")
                .contains("MISSED")
                .contains("| kernel | 6.18 |");
        assertThat(text.indexOf("How many times longer")).isLessThan(text.indexOf("## How long applications"));
        assertThat(text.lines()).noneMatch(line -> line.contains("None") || line.contains("nan"));
    }

    @Test
    void whatOtherExperimentsFoundIsASectionOfItsOwnAndStaysWhenItIsNotMeasuredHere() throws Exception {
        Files.createDirectories(build.resolve("losses"));
        Files.createDirectories(build.resolve("demo-runs"));
        Files.writeString(build.resolve("losses/summary.json"), LOSSES);
        Files.writeString(build.resolve("demo-runs/summary.json"), DEMO);
        String text = report(several());
        assertThat(text)
                .contains("| master-killed | 200 | 116 / 140 / 166 | 123,456 |", "after fault 7: <no> leader")
                .contains("| host-loss | 10 |", "572 / 650");
        assertThat(docs.resolve("benchmarks/losses.json"))
                .content()
                .contains("master-killed")
                .doesNotContain("number");
        build = directory.resolve("elsewhere");
        assertThat(report("--no-charts")).isEqualTo(text);
    }

    @Test
    void withoutAnyResultsThereIsNothingToTell() throws Exception {
        assertThat(report("--no-charts")).contains("`make bench` measures it");
        assertThat(docs.resolve("benchmarks.md")).doesNotExist();
    }

    @Test
    void chartsAreWholeNeedNothingFromOutsideAndKnowDarkPages() throws Exception {
        assumeGnuplot();
        Experiment.write(build.resolve("bench/results.json"), several().toJson());
        report();
        for (String chart : new String[] {"stalls.svg", "takeover.svg"}) {
            Path file = docs.resolve("benchmarks").resolve(chart);
            DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(file.toFile());
            assertThat(Files.readString(file).replaceAll("http://www.w3.org/[a-z0-9/]*", ""))
                    .doesNotContain("http", "url(")
                    .contains("prefers-color-scheme: dark");
        }
        assertThat(docs.resolve("benchmarks/stalls.svg")).content().contains("not noticed in 20 s", "0.60 / 1.1");
        assertThat(docs.resolve("benchmarks/takeover.svg")).content().contains("open-gate-to-listening");
    }

    @Test
    void whatHasNoFiguresHasNoChart() throws Exception {
        assumeGnuplot();
        Experiment.write(
                build.resolve("bench/results.json"), Samples.idle(20, 20).toJson());
        assertThat(report()).contains("| reached |");
        assertThat(docs.resolve("benchmarks/stalls.svg")).doesNotExist();
    }

    private static void assumeGnuplot() {
        assumeThat(System.getenv("PATH").split(":"))
                .as("gnuplot is installed")
                .anyMatch(path -> Files.exists(Path.of(path, "gnuplot")));
    }

    @Test
    void nothingIsReachedThatWasNotMeasured() throws Exception {
        assertThat(report(Samples.NONE))
                .contains("| not measured | not known |")
                .doesNotContain("| reached |", "| MISSED |");
    }

    @Test
    void aHostLossIsComparedByTheMedians() throws Exception {
        assertThat(goal(hostLoss(8000, 1000), "10 thousand inodes, at least 8")).endsWith("| reached |");
        assertThat(goal(hostLoss(7900, 1000), "10 thousand inodes, at least 8"))
                .endsWith("| 7.9 times (1.0 s instead of 7.9 s) | MISSED |");
    }

    @Test
    void tenMillionInodesMayTakeTheGateTwiceAsLongAndAllCasesAreJudgedTogether() throws Exception {
        assertThat(goal(gates(5, 10), "from the gate")).endsWith("| reached |");
        assertThat(goal(gates(5, 11), "from the gate")).endsWith("| MISSED |");
        Results more = Samples.fault(gates(5, 11), new Trial(1, Tool.MFSHA, Case.HANDOVER, Plan.SMALL), 600, 900, 0, 6);
        more = Samples.fault(more, new Trial(1, Tool.MFSHA, Case.MASTER_HUNG, Plan.SMALL), 600, 900, 0, 7);
        assertThat(goal(more, "from the gate")).contains("| 1.8 times (11 ms, 6.0 ms) |");
    }

    @Test
    void oneHangThatIsNotNoticedIsAGoalMissed() throws Exception {
        Results noticed = Samples.fault(Samples.NONE, Tool.MFSHA, Case.MASTER_HUNG, 4000, 4000);
        assertThat(goal(noticed, "hung")).endsWith("| reached |");
        Results one = Samples.unnoticed(noticed, new Trial(1, Tool.MFSHA, Case.MASTER_HUNG, Plan.LARGE));
        assertThat(goal(one, "hung")).endsWith("| 1 of 2 times | MISSED |");
    }

    @Test
    void throughputIsComparedWithinARunAndJudgedByTheMedianLikeTheLag() throws Exception {
        // The machine was twice as fast in the second run.
        Results twice = Samples.costs(Samples.costs(Samples.NONE, 1, 1000, 980, 1), 2, 2000, 1960, 1);
        assertThat(goal(twice, "four threads")).contains("| 98.0 % (98.0 to 98.0, 2 runs) |");
        Results good = Samples.costs(Samples.NONE, 1, 1000, 970, 5);
        assertThat(goal(good, "four threads")).endsWith("| reached |");
        assertThat(goal(good, "replication lag")).endsWith("| reached |");
        Results bad = Samples.costs(Samples.NONE, 1, 1000, 969, 5.1);
        assertThat(goal(bad, "four threads")).endsWith("| MISSED |");
        assertThat(goal(bad, "replication lag")).endsWith("| MISSED |");
    }

    @Test
    void whatWaitingForAStandbyCostsStandsBesideWhatItCostsADatabase() throws Exception {
        Results results = Samples.speeds(Map.of(
                "mfsha-asynchronous",
                1000.0,
                "mfsha-synchronous",
                600.0,
                "postgresql",
                500.0,
                "postgresql-synchronous",
                400.0));
        assertThat(report(results))
                .contains("| 1 | mfsha | 1,000 | 600 | 60.0 % (1 run) |")
                .contains("| 4 | postgresql | 500 | 400 | 80.0 % (1 run) |");
        assertThat(goal(results, "synchronous replication, one thread")).endsWith("| MISSED |");
    }

    @Test
    void noIdleAgentMayTakeMoreThanAFiftiethOfAProcessor() throws Exception {
        assertThat(goal(Samples.idle(20, 20), "idle agent")).endsWith("| reached |");
        assertThat(goal(Samples.idle(12, 21), "idle agent")).endsWith("| at most 2.1 % | MISSED |");
    }

    @Test
    void whereARivalDoesBetterIsTold() throws Exception {
        Results results = Samples.fault(Samples.NONE, Tool.KEEPALIVED, Case.HANDOVER, 3000, 3000);
        results = Samples.fault(results, Tool.MFSHA_UCARP, Case.HANDOVER, 3000, 3000);
        results = Samples.fault(results, Tool.MFSHA, Case.HANDOVER, 100, 3500);
        results = Samples.fault(results, new Trial(1, Tool.HOW_TO, Case.HOST_LOSS, Plan.SMALL), 9000, 9000, 1, 0);
        results = Samples.fault(results, new Trial(1, Tool.MFSHA, Case.HOST_LOSS, Plan.SMALL), 600, 900, 2, 5);
        assertThat(report(results))
                .contains("Planned handover, 10 thousand inodes: the data stall is 3.5 s, with keepalived 3.0 s.")
                .contains("Planned handover, 10 thousand inodes: the data stall is 3.5 s, with mfsha-ucarp 3.0 s.")
                .contains(
                        "Host lost, 10 thousand inodes: lost 2 of 10,000 acknowledged operations, how-to 1 of 10,000.")
                .doesNotContain("metadata stall is");
    }

    @Test
    void aRivalThatNoticesNothingIsNotComparedAndMfshaIsBlamedForItWhoeverElects() throws Exception {
        Results results = Samples.unnoticed(Samples.NONE, new Trial(1, Tool.HOW_TO, Case.MASTER_HUNG, Plan.SMALL));
        results = Samples.unnoticed(results, new Trial(1, Tool.MFSHA_UCARP, Case.MASTER_HUNG, Plan.SMALL));
        results = Samples.fault(results, new Trial(1, Tool.MFSHA, Case.MASTER_HUNG, Plan.SMALL), 4000, 4000, 3, 5);
        assertThat(report(results))
                .contains(
                        "Mfsmaster hung, 10 thousand inodes, mfsha-ucarp: applications did not go on within the limit in 1"
                                + " runs.")
                .doesNotContain(", with how-to", "operations, how-to");
    }

    @Test
    void recoveryDataSetsAreRenderedSideBySideWithoutOtherResults() throws Exception {
        Results small = recovery(Samples.NONE, 1, 20_000, 1000, Map.of("2", 40));
        Results after = recovery(recovery(small, 1, 10_000_000, 1200, Map.of("2", 40)), 2, 10_000_000, 1400, Map.of());
        Experiment.write(build.resolve("bench/recovery.json"), after.toJson());
        Experiment.write(
                docs.resolve("benchmarks/recovery-before.json"),
                recovery(small, 1, 10_000_000, 1000, Map.of("1", 3, "2", 37)).toJson());
        assertThat(report("--no-charts"))
                .contains("| current | 10 million | 4 | 2 | host lost | mfsha | 2 | 1.3 / 1.4 | 1.3 | 1.30 | reached |")
                .contains("| before | 10 million | 4 | 2 | host lost | mfsha | 1 | 1.0 | 1.0 | 1.00 | MISSED |")
                .contains("| 2 EEXIST | 0 | 0 of 40 |", "| 1 EEXIST | 0 | 3 of 40 |")
                .contains("| 20.0 / 20.0 | 3.2 | 1.00 | 340 |");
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
        assertThat(report(several())).contains("| host-loss | 10 | 3 |");
    }

    @Test
    void trialsThatBrokeAreCounted() throws Exception {
        Trial trial = new Trial(1, Tool.MFSHA, Case.HOST_LOSS, Plan.SMALL);
        Map<String, Object> broken = Map.of("outcome", Results.BROKEN, "note", "why", "seconds", 1);
        assertThat(report(Samples.NONE.with(trial, List.of(broken)))).contains("- 1 trials could not be made");
    }

    private static Results hostLoss(long howTo, long mfsha) {
        return Samples.fault(
                Samples.fault(Samples.NONE, Tool.HOW_TO, Case.HOST_LOSS, howTo, howTo),
                Tool.MFSHA,
                Case.HOST_LOSS,
                mfsha,
                mfsha);
    }

    private static Results gates(long small, long huge) {
        Results results =
                Samples.fault(Samples.NONE, new Trial(1, Tool.MFSHA, Case.HOST_LOSS, Plan.SMALL), 600, 900, 0, small);
        return Samples.fault(results, new Trial(1, Tool.MFSHA, Case.HOST_LOSS, Plan.HUGE), 600, 900, 0, huge);
    }
}
