package org.mfsha.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.lab.load.TimedCalls;

/**
 * Tests {@code scripts/bench-report} with handwritten records, and checks the project's documents against their data.
 */
class ReportIT {
    private static final Path ROOT = Path.of(System.getProperty("mfsha.root", ""));
    private static final String MFSHA = "mfsha-host-loss-10m";
    private static final String HOW_TO = "how-to-host-loss-10m";

    @TempDir
    private Path tree;

    private Path readme;
    private Path chart;

    private record Run(int status, String output) {}

    @BeforeEach
    void createTree() throws IOException {
        Files.createDirectories(tree.resolve("docs/reference/benchmarks/cells"));
        chart = tree.resolve("docs/reference/benchmarks/stalls.svg");
        readme = Files.writeString(tree.resolve("README.md"), """
                mfsha: <span data-figure="stall mfsha-host-loss-10m">old</span>
                how-to: <span data-figure="compared_stall how-to-host-loss-10m">old</span>
                <!-- stalls -->
                <!-- end -->
                <!-- cells -->
                <!-- end -->
                """);
    }

    /** Returns a record of a cell whose series are complete with two trials. */
    private static String trial(String cell, int series, int stallMillis) {
        return """
                {"cell": "%s", "kind": "stall", "series": %d, "trial": 1, "planned": 2, "commit": "0123456789ab", \
                "product": "first", "machine": {"processors": "2 x EPYC", "memory_gib": 23}, \
                "versions": {"moosefs": "4.59.2"}, "outcome": "ok", "parameters": {"tool": "%s", \
                "fault": "host-loss", "files": 10000000, "chunkservers": 4, "mounts": 2}, \
                "result": {"slowest_ms": {"metadata": 1, "read": %d}, "errors": {}, "unfinished": 0}}\
                """.formatted(cell, series, cell.replace("-host-loss-10m", ""), stallMillis);
    }

    private void append(String cell, String... records) throws IOException {
        Path file = tree.resolve("docs/reference/benchmarks/cells/" + cell + ".jsonl");
        Files.write(file, List.of(records), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    private Run run(Path root, String... options) throws IOException, InterruptedException {
        List<String> command =
                new ArrayList<>(List.of(ROOT.resolve("scripts/bench-report").toString(), "--root", root.toString()));
        command.addAll(List.of(options));
        Path output = tree.resolve("output.txt");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor(1, TimeUnit.MINUTES)).as("exited").isTrue();
            return new Run(process.exitValue(), Files.readString(output));
        } finally {
            process.destroyForcibly();
        }
    }

    private String report() throws IOException, InterruptedException {
        Run run = run(tree);
        assertThat(run.status()).as(run.output()).isZero();
        return Files.readString(readme);
    }

    private void assertFails(String message, String... options) throws IOException, InterruptedException {
        Run run = run(tree, options);
        assertThat(run.output()).contains(message).doesNotContain("Traceback");
        assertThat(run.status()).isOne();
    }

    @Test
    void documentsOfTheProjectAgreeWithTheirRawData() throws Exception {
        assertThat(run(ROOT, "--check")).isEqualTo(new Run(0, ""));
    }

    @Test
    void missingDataIsPublishedAsSuchButFailsTheCheck() throws Exception {
        assertThat(report()).contains(">not measured<", "Not measured.");
        assertFails("README.md:1: \"stall mfsha-host-loss-10m\" has no data", "--check");
        assertFails("README.md:3: \"stalls\" has no data", "--check");
    }

    @Test
    void checkFailsUntilNewDataIsPublished() throws Exception {
        append(MFSHA, trial(MFSHA, 1, 1000));
        append(HOW_TO, trial(HOW_TO, 1, 40_000));
        assertFails("README.md disagrees", "--check");
        assertFails("stalls.svg disagrees", "--check");
        assertThat(report()).contains(">1.0 s<", ">40.0 s<");
        assertThat(run(tree, "--check")).isEqualTo(new Run(0, ""));
    }

    @Test
    void partialCellShowsCommitMachineTrialsAndFailures() throws Exception {
        append(MFSHA, trial(MFSHA, 1, 1000), trial(MFSHA, 1, 9000).replace("\"ok\"", "\"failed\""));
        assertThat(report())
                .contains(">1.0 s<", "On 2 x EPYC, 23 GiB, MooseFS 4.59.2:\n\n| cell | commit |")
                .contains("| 01234567 | 1 of 2 | 1 |");
    }

    @Test
    void newSeriesReplacesCompleteOneOnlyWithEnoughTrialsOfOneProduct() throws Exception {
        append(MFSHA, trial(MFSHA, 1, 1000), trial(MFSHA, 1, 1200), trial(MFSHA, 2, 9000));
        assertThat(report()).contains(">1.1 s<");
        append(MFSHA, trial(MFSHA, 2, 1400).replace("first", "second"));
        assertThat(report()).contains(">1.1 s<");
        append(MFSHA, trial(MFSHA, 2, 1600).replace("first", "second"));
        assertThat(report()).contains(">1.5 s<");
    }

    @ParameterizedTest
    @CsvSource({"2000, false", "2001, true"})
    void medianAboveTwoSecondsIsFlaggedForMfshaOnly(int stallMillis, boolean flagged) throws Exception {
        append(MFSHA, trial(MFSHA, 1, stallMillis));
        append(HOW_TO, trial(HOW_TO, 1, 40_000));
        assertThat(report().contains("above 2 s")).isEqualTo(flagged);
    }

    @Test
    void siteTableCountsFaultsWithEachEffectAndOmitsHungRoundsFromTheWaits() throws Exception {
        Files.writeString(readme, "<!-- site -->\n<!-- end -->\n");
        assertThat(report()).contains("Not measured.");
        assertThat(run(tree, "--check")).isEqualTo(new Run(0, ""));

        String round = """
                {"fault": "host-lost", "hung": %b, "lost": 0, "damaged_chunks": 0, "errors": {%s}, "slowest_ms": {%s}}\
                """;
        String failing = round.formatted(false, "\"ENXIO\": 3", "\"unrelated-m2\": 6000, \"data\": 31000");
        String passing = round.formatted(false, "", "\"unrelated-m2\": 1000");
        append("site-mfsha", siteTrial("mfsha", failing + ", " + passing));
        append("site-plain", siteTrial("plain", passing + ", " + round.formatted(true, "", "")));

        assertThat(report())
                .contains(
                        "| effect | mfsha: host loss | plain: crash |",
                        "| an operation does not end | 0 of 2 | 1 of 2 |",
                        "| error `ENXIO` | 1 of 2 | 0 of 2 |",
                        "| an unrelated job waits for over 30 s | 0 of 2 | 0 of 2 |",
                        "| any operation waits for over 30 s | 1 of 2 | 0 of 2 |",
                        "| wait of an unrelated job, seconds | 3.5 (6.0) | 1.0 (1.0) |");
    }

    private static String siteTrial(String system, String rounds) {
        return trial("site-" + system, 1, 0)
                .replace("\"stall\"", "\"site\"")
                .replaceFirst(
                        "\"parameters\".*",
                        "\"parameters\": {\"system\": \"%s\"}, \"result\": {\"rounds\": [%s]}}"
                                .formatted(system, rounds));
    }

    @Test
    void timedOutTrialIsALowerBound() throws Exception {
        append(HOW_TO, trial(HOW_TO, 1, 90_000).replace("\"ok\"", "\"timed-out\""));
        assertThat(report()).contains("| > 90.0 |", "1 timed out");
    }

    @ParameterizedTest
    @CsvSource({"EPYC, Xeon", "4.59.2, 4.60.0", ": 23, : 64"})
    void toolsAreNotComparedAcrossMachinesOrVersions(String original, String other) throws Exception {
        append(MFSHA, trial(MFSHA, 1, 1000));
        append(HOW_TO, trial(HOW_TO, 1, 40_000).replace(original, other));
        assertThat(report()).contains(">not measured on the same machine").doesNotContain(">40.0 s<");
        assertThat(chart).content().contains("1.0 s").doesNotContain("40.0 s");
    }

    @Test
    void comparisonMovesToAnotherMachineOnlyWithTheOtherTools() throws Exception {
        append(MFSHA, trial(MFSHA, 1, 1000), trial(MFSHA, 2, 1500).replace("EPYC", "Xeon"));
        append(HOW_TO, trial(HOW_TO, 1, 40_000));
        assertThat(report()).contains(">1.5 s<", ">40.0 s<");
        assertThat(chart).content().contains(">1.0 s<", ">40.0 s<").doesNotContain("1.5 s");

        append(HOW_TO, trial(HOW_TO, 2, 60_000).replace("EPYC", "Xeon"));
        report();
        assertThat(chart).content().contains(">1.5 s<", ">60.0 s<");
    }

    @Test
    void chartHasLabelledBarsOnALinearScale() throws Exception {
        append(MFSHA, trial(MFSHA, 1, 4000));
        append(HOW_TO, trial(HOW_TO, 1, 40_000));
        report();
        DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(chart.toFile());
        assertThat(chart).content().contains("width=\"45.0\"", ">4.0 s<", "width=\"450.0\"", ">40.0 s<");
    }

    @ParameterizedTest
    @CsvSource({
        "0}}, 0, Expecting",
        "slowest_ms, other, result.slowest_ms is missing",
        "1200, null, result.slowest_ms.read has the invalid value null",
        "EPYC, Xeon, series 1 mixes",
        "-10m, -1m, the record belongs to another cell"
    })
    void invalidRecordIsReportedWithItsLineAndNothingIsWritten(String valid, String invalid, String message)
            throws Exception {
        append(MFSHA, trial(MFSHA, 1, 1000), trial(MFSHA, 1, 1200).replace(valid, invalid));
        assertFails(MFSHA + ".jsonl:2: " + message);
        assertThat(readme).content().contains(">old<");
        assertThat(chart).doesNotExist();
    }

    @ParameterizedTest
    @CsvSource({"<span data-figure=\"typo\"></span>", "<!-- typo -->", "<!-- stalls -->"})
    void invalidMarkupInALaterDocumentLeavesEarlierOnesUnchanged(String markup) throws Exception {
        Files.writeString(tree.resolve("docs/later.md"), "# Title\n" + markup + "\n");
        assertFails("later.md:2: ");
        assertThat(readme).content().contains(">old<");
    }

    private static String record(String cell, String kind, String result) {
        return trial(cell, 1, 0)
                .replace("\"stall\"", '"' + kind + '"')
                .replaceFirst("\"result\": .*", "\"result\": " + result.replace('\'', '"') + "}");
    }

    @Test
    void lossCountsAddUpAcrossTrialsAndProducts() throws Exception {
        Files.writeString(readme, "<!-- losses -->\n<!-- end -->\n");
        String takeover = "{'records': [{'record': 'takeover', 'acknowledged': 600, 'missing': 2}, {'record': '%s'}]}";
        append(
                "losses",
                record("losses", "losses", takeover.formatted("recheck")),
                record("losses", "losses", takeover.formatted("failure")).replace("first", "second"));
        assertThat(report()).contains("| losses | 2 | 1,200 | 4 | - | - | - | 1 |");
    }

    @Test
    void appendStallIgnoresOtherOperations() throws Exception {
        Files.writeString(readme, "<span data-figure=\"append_stall\"></span>\n");
        String cell = "losses-host-loss-synchronous";
        append(cell, record(cell, "losses", """
                {'records': [{'record': 'takeover', 'worst_operation': 'APPEND a', 'worst_operation_ms': 2000}, \
                {'record': 'takeover', 'worst_operation': 'MKDIR b', 'worst_operation_ms': 9000}, \
                {'record': 'recheck'}]}\
                """));
        assertThat(report()).contains(">2.0 s<");
    }

    @Test
    void retryErrorRateCountsEachJobOncePerCrash() throws Exception {
        Files.writeString(readme, """
                <span data-figure="retry_error_rate mfsha"></span>
                <span data-figure="broken_locks mfsha no_holder"></span>
                <!-- retry errors -->
                <!-- end -->
                """);
        String result = "{'crashes': [{'fault': 'host-loss', 'job_errors': [['link EIO', 'link EIO'], [], []], "
                + "'lock_errors': [], 'no_holder': true, 'two_holders': false}]}";
        for (String cell : List.of("retry-errors-mfsha", "retry-errors-plain")) {
            String trial = record(cell, "retry-errors", result).replace("\"files\"", "\"jobs\": 3, \"files\"");
            append(cell, trial, trial);
        }
        assertThat(report())
                .contains(">33 % (2 of 6 jobs in 2 crashes)<", ">2 of 2<", "| job: `link EIO` | 0 | 4 | 0 | 4 |");
    }

    /** Returns a trial in which each load has three turns, with 50, 40 and 90 % of the plain throughput. */
    private static String overheadTrial() {
        List<String> loads = new ArrayList<>();
        for (String operation : List.of("read", "change")) {
            for (int connections : List.of(1, 32)) {
                loads.add("""
                        {'operation': '%s', 'connections': %d, 'plain': {'operations_per_second': [2000, 1000, 500], \
                        'operations': 2000, 'cpu_ms': {'mfsmaster': 10}}, \
                        'mfsha': {'operations_per_second': [1000, 400, 450], \
                        'operations': 1000, 'cpu_ms': {'mfsmaster': 7, 'agent': %d}}}\
                        """.formatted(operation, connections, connections));
            }
        }
        String agent = "{'cpu_milli': 15, 'resident_kib': 2048}";
        String idle = "{'leader': " + agent + ", 'standby': " + agent + ", 'witness': " + agent + "}";
        return record("overhead", "overhead", "{'loads': " + loads + ", 'idle': " + idle + "}");
    }

    @Test
    void overheadComparesCorrespondingTurnsAndDividesCpuTimeByOperations() throws Exception {
        Files.writeString(readme, "<!-- overhead -->\n<!-- end -->\n");
        append("overhead", overheadTrial());
        assertThat(report())
                .contains("| reads | 1 | 1,000 | 50 % | 5.0 | 7.0 | 1.0 |")
                .contains("| changes | 32 | 1,000 | 50 % | 5.0 | 7.0 | 32.0 |");
    }

    @Test
    void overheadSeparatesLoadsWithIdleConnectionsAndComparesWithTheBaseline() throws Exception {
        Files.writeString(readme, "<!-- overhead -->\n<!-- end -->\n");
        String baseline = "'baseline': {'operations_per_second': [500, 100, 450]}, 'mfsha': ";
        String trial = overheadTrial()
                .replaceFirst("\"change\", \"connections\": 32", "\"mixed\", \"connections\": 32")
                .replaceFirst("\"change\", ", "\"read\", \"idle_connections\": 500, ")
                .replace("\"mfsha\": ", baseline.replace('\'', '"'))
                .replace("\"loads\"", "\"baseline\": \"abcdef012345\", \"loads\"");
        append("overhead", trial);
        assertThat(report())
                .contains("| with mfsha | relative to commit abcdef01 |")
                .contains("| reads | 1 | 1,000 | 50 % | 200 % | 5.0 |")
                .contains("| reads | 1 and 500 idle | 1,000 | 50 % | 200 % | 5.0 |")
                .contains("| mixed | 32 | 1,000 | 50 % | 200 % | 5.0 |")
                .doesNotContain("| changes |", "| mixed | 32 and");

        append("overhead", trial.replace("abcdef", "fedcba"));
        assertThat(report()).contains("| mixed | 32 | 1,000 | 50 % | 5.0 |").doesNotContain("relative to");
    }

    @Test
    void applicationSpeedIsComparedWithTheBaseline() throws Exception {
        Files.writeString(readme, "<!-- applications -->\n<!-- end -->\n");
        String times = "{'extract': %d, 'read': 1, 'remove': 1}";
        String result = ("{'baseline': 'abcdef012345', 'entries': 9, "
                        + "'turns_ms': [{'plain': %s, 'mfsha': %s, 'baseline': %s}]}")
                .formatted(times.formatted(1000), times.formatted(2000), times.formatted(3000));
        append("applications", record("applications", "applications", result));
        assertThat(report()).contains("| relative to commit abcdef01 |", "| 50 % | 50 to 50 % | 150 % |");
    }

    @Test
    void applicationSpeedComparesTheTwoSystemsWithinEachTurn() throws Exception {
        Files.writeString(readme, "<!-- applications -->\n<!-- end -->\n");
        String turn = "{'plain': {'extract': %d, 'read': 1, 'remove': 1}, "
                + "'mfsha': {'extract': %d, 'read': 1, 'remove': 1}}";
        String turns =
                String.join(",", turn.formatted(1000, 2000), turn.formatted(2000, 8000), turn.formatted(3000, 3000));
        append("applications", record("applications", "applications", "{'entries': 9, 'turns_ms': [" + turns + "]}"));
        assertThat(report()).contains("| `tar --extract` | 2.0 | 3.0 | 50 % |");
    }

    @Test
    void waitCoversOnlyTheNamedFaultAndJob() throws Exception {
        Files.writeString(readme, """
                <span data-figure="wait mfsha host-lost unrelated"></span>
                <span data-figure="wait mfsha host-lost"></span>
                """);
        String round = """
                {"fault": "%s", "hung": false, "lost": 0, "damaged_chunks": 0, "errors": {}, \
                "slowest_ms": {"unrelated-m1": %d, "data": 9000}}\
                """;
        String rounds = String.join(
                ",",
                round.formatted("host-lost", 1000),
                round.formatted("host-lost", 3000),
                round.formatted("switchover", 7000));
        append("site-mfsha", siteTrial("mfsha", rounds));
        assertThat(report()).contains(">2.0 s<", ">9.0 s<");
    }

    /** Returns a trial in a trio, in which all calls but the appends have waited for 0.5 s. */
    private static String waitTrial(String tool, String fault, int appendMillis) {
        String others = Stream.of(TimedCalls.Kind.values())
                .filter(kind -> kind != TimedCalls.Kind.APPENDS)
                .map(kind -> "'" + kind.label() + "': 500")
                .collect(Collectors.joining(", "));
        String result = "{'fault': '%s', 'slowest_ms': {'appends': %d, %s}, 'unfinished': [%s], 'errors': {}}"
                .formatted(fault, appendMillis, others, appendMillis >= 45_000 ? "'appends'" : "");
        return record("waits-" + tool, "waits", result)
                .replaceFirst("\"tool\": \"[^\"]*\"", "\"tool\": \"" + tool + "\", \"layout\": \"trio\"");
    }

    @Test
    void waitsShowTheMedianAndTheWorstOfEachFaultBesideTheOtherTool() throws Exception {
        Files.writeString(readme, "<!-- waits -->\n<!-- end -->\n");
        assertThat(report()).contains("Not measured.");
        assertThat(run(tree, "--check")).isEqualTo(new Run(0, ""));

        Files.writeString(readme, """
                <span data-figure="slowest_call waits-mfsha hang"></span>
                <span data-figure="slowest_call waits-mfsha hang reads df"></span>
                <!-- waits -->
                <!-- end -->
                """);
        append(
                "waits",
                waitTrial("keepalived", "hang", 45_000).replace("\"errors\": {}", "\"errors\": {\"reads EIO\": 2}"),
                waitTrial("mfsha", "hang", 4000),
                waitTrial("mfsha", "hang", 45_000),
                waitTrial("mfsha", "hang", 100));
        for (WaitTrial.Fault fault : EnumSet.complementOf(EnumSet.of(WaitTrial.Fault.HANG))) {
            append("waits", waitTrial("mfsha", Trial.id(fault), 700));
        }

        String usual = " 0.50 (0.50) |";
        assertThat(report())
                .contains(">4.0 s<", ">0.50 s<", "Three hosts with all roles and 10,000,000 files, on 2 x EPYC")
                .contains("| switchover | mfsha | 0.70 (0.70) |")
                .contains("| hang of mfsmaster | mfsha | 4.0 (> 45.0) |" + usual.repeat(3) + " 4.0 (> 45.0) |"
                        + usual.repeat(5) + " 0 of 3 |\n| hang of mfsmaster | keepalived | > 45.0 (> 45.0) |")
                .contains(" 1 of 1 |");
    }

    @Test
    void lateMountsAreGroupedByTheDurationOfTheirCut() throws Exception {
        Files.writeString(readme, "<!-- late mounts -->\n<!-- end -->\n");
        String mount = "{'reads': 48, 'corrected': 1, 'lasting': 2, 'cut_seconds': %d, 'wait_ms': %d}";
        List<String> mounts = List.of(mount.formatted(6, 1000), mount.formatted(30, 9000), mount.formatted(6, 3000));
        String result = "{'control': {'plain': %1$s, 'mfsha': %1$s}, 'cuts': {'mfsha': %2$s}}"
                .formatted("{'reads': 900, 'corrected': 9, 'lasting': 0}", mounts);
        append("late-mounts", record("late-mounts", "late", result));

        assertThat(report())
                .contains("| plain MooseFS | no fault | 900 | 9 | 0 | - |", "| mfsha | 6 s | 96 | 2 | 4 | 2.0 (3.0) |");
    }

    @Test
    void wrongReadsAddUpAcrossTheRunsOfACommit() throws Exception {
        Files.writeString(readme, "<!-- wrong reads -->\n<!-- end -->\n");
        Path runs = Files.createDirectories(tree.resolve("docs/reference/benchmarks/wrong-reads/abcdef01"));
        String run = """
                {"record": "settings", "moosefs": "4.59.2", "plain": false}
                {"record": "takeover", "kind": "%s", "wrong_reads": 0, "wrong_databases": %d, \
                "wrong_stored_files": 0, "lasting_shared_reads": 1, "errors": 2, "comparisons": 600}
                """;
        Files.writeString(runs.resolve("takeovers-1.jsonl"), run.formatted("CUT", 3));
        Files.writeString(runs.resolve("takeovers-2.jsonl"), run.formatted("SWITCHOVER", 0));

        assertThat(report()).contains("| mfsha, commit abcdef01 | 4.59.2 | 1, 0, 1 | 1 of 2 | 2 | 4 | 1,200 |");
    }

    @Test
    void manyMountsAreComparedWithTheBaseline() throws Exception {
        Files.writeString(readme, "<!-- large -->\n<!-- end -->\n");
        String system = "{'all_back_ms': 2000, 'direct_ms': %d, 'slowest_ms': {'job': 1000}, 'incidents': []}";
        String result = "{'baseline_commit': 'abcdef012345', 'plain': %1$s, 'mfsha': %1$s, 'baseline': %2$s}"
                .formatted(system.formatted(5000), system.formatted(9000));
        append("large", record("large", "large", result));

        assertThat(report()).contains("| 2 | mfsha | 1.0 | 2.0 | 3.0 |", "| 2 | commit abcdef01 | 1.0 | 2.0 | 7.0 |");
    }

    @Test
    void sizesAreShownOnceTheyAreMeasured() throws Exception {
        Files.writeString(readme, "<!-- resources -->\n<!-- end -->\n");
        append("overhead", overheadTrial());
        assertThat(report()).contains("| witness | 2 MiB | 1.5 % |").doesNotContain("files");
        append(
                "sizes",
                record("sizes", "sizes", "{'measured': {'disk, MiB': 10}}"),
                record("sizes", "sizes", "{'measured': {'disk, MiB': 13}}"));
        assertThat(report()).contains("| 10,000,000 files |", "| disk, MiB | 11.5 |");
    }

    @Test
    void ageOfAnUnknownCommitFailsNothing() throws Exception {
        append(MFSHA, trial(MFSHA, 1, 1000));
        Run run = run(tree, "--age");
        assertThat(run.output()).contains(MFSHA + ": age unknown", HOW_TO + ": not measured");
        assertThat(run.status()).isZero();
    }
}
