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
    private static final String RESULTS = "docs/reference/benchmarks/results.jsonl";

    @TempDir
    private Path tree;

    private Path readme;

    private record Run(int status, String output) {}

    @BeforeEach
    void createTree() throws IOException {
        Files.createDirectories(tree.resolve(RESULTS).getParent());
        Files.createFile(tree.resolve(RESULTS));
        readme = Files.writeString(tree.resolve("README.md"), """
                mfsha: <span data-figure="stall mfsha-host-loss-10m">old</span>
                <!-- many files -->
                <!-- end -->
                <!-- cells -->
                <!-- end -->
                """);
    }

    /** Returns a record of a cell that is complete with two trials. The JSON arguments may have single quotes. */
    private static String record(String cell, String kind, String parameters, String result) {
        return """
                {'cell': '%s', 'kind': '%s', 'trial': 1, 'planned': 2, 'commit': '0123456789ab', \
                'machine': {'processors': '2 x EPYC', 'memory_gib': 23}, 'versions': {'moosefs': '4.59.2'}, \
                'outcome': 'ok', 'parameters': {%s}, 'result': %s}\
                """.formatted(cell, kind, parameters, result).replace('\'', '"');
    }

    private static String stall(String tool, int millis) {
        String result = "{'slowest_ms': {'metadata': 1, 'read': %d}, 'errors': {}}".formatted(millis);
        return record(tool + "-host-loss-10m", "stall", "'tool': '" + tool + "'", result);
    }

    private static String carriedOver(String record, String commit) {
        return record.replace("\"0123456789ab\"", '"' + commit + "\", \"carried_over\": true");
    }

    private void append(String... records) throws IOException {
        Files.write(tree.resolve(RESULTS), List.of(records), StandardOpenOption.APPEND);
    }

    private void showTable(String name) throws IOException {
        Files.writeString(readme, "<!-- " + name + " -->\n<!-- end -->\n");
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
        assertFails("README.md:2: \"many files\" has no data", "--check");
    }

    @Test
    void checkFailsUntilNewDataIsPublished() throws Exception {
        append(stall("mfsha", 1000), stall("keepalived", 40_000));
        assertFails("README.md disagrees", "--check");
        assertThat(report()).contains(">1.0 s<", "| keepalived | 40.0 (40.0) | - | 0 of 1 |");
        assertThat(run(tree, "--check")).isEqualTo(new Run(0, ""));
    }

    @Test
    void partialCellShowsCommitMachineTrialsAndFailures() throws Exception {
        append(stall("mfsha", 1000), stall("mfsha", 9000).replace("\"ok\"", "\"failed\""));
        assertThat(report())
                .contains(">1.0 s<", "commit 01234567, on 2 x EPYC, 23 GiB, MooseFS 4.59.2:")
                .contains("| mfsha-host-loss-10m | 1 of 2 | 1 |");
    }

    @ParameterizedTest
    @CsvSource({"0123456789ab, ba9876543210", "EPYC, Xeon", "4.59.2, 4.60.0", ": 23, : 64"})
    void cellsOfDifferentCommitsOrMachinesAreRefused(String original, String other) throws Exception {
        append(stall("mfsha", 1000), stall("keepalived", 40_000).replace(original, other));
        assertFails("results.jsonl:2: the results mix commit 0123456789ab on 2 x EPYC");
        assertThat(readme).content().contains(">old<");
    }

    @Test
    void carriedOverTrialsArePublishedWithTheirCommitsAndNeverMixedWithNewOnes() throws Exception {
        append(
                carriedOver(stall("mfsha", 1000), "aaaaaaaaaaaa"),
                carriedOver(stall("mfsha", 2000), "bbbbbbbbbbbb"),
                stall("mfsha", 9000).replace("EPYC", "Xeon"));
        assertThat(report())
                .contains(">1.5 s<", "earlier commits", "| 2 | 0 | aaaaaaaa, bbbbbbbb | 2 x EPYC, 23 GiB,")
                .doesNotContain("Xeon");
    }

    @Test
    void timedOutTrialIsALowerBound() throws Exception {
        append(stall("keepalived", 90_000).replace("\"ok\"", "\"timed-out\""));
        assertThat(report()).contains("| keepalived | > 90.0 (> 90.0) | - | 1 of 1 |");
    }

    @ParameterizedTest
    @CsvSource({
        "{}}}, {, Expecting",
        "slowest_ms, other, result.slowest_ms is missing",
        "1200, null, result.slowest_ms.read has the invalid value null"
    })
    void invalidRecordIsReportedWithItsLineAndNothingIsWritten(String valid, String invalid, String message)
            throws Exception {
        append(stall("mfsha", 1000), stall("mfsha", 1200).replace(valid, invalid));
        assertFails("results.jsonl:2: " + message);
        assertThat(readme).content().contains(">old<");
    }

    @ParameterizedTest
    @CsvSource({
        "benchmarks.md, <span data-figure=\"typo\"></span>",
        "benchmarks.md, <!-- typo -->",
        "benchmarks.md, <!-- cells -->",
        "other.md, <span data-figure=\"stall mfsha-host-loss-10m\"></span>"
    })
    void invalidOrMisplacedMarkupLeavesAllDocumentsUnchanged(String page, String markup) throws Exception {
        Files.writeString(tree.resolve("docs/reference").resolve(page), "# Title\n" + markup + "\n");
        assertFails(page + ":2: ");
        assertThat(readme).content().contains(">old<");
    }

    private static String siteRound(String fault, boolean hung, String errors, String slowest) {
        String result = """
                {'rounds': [{'fault': '%s', 'hung': %b, 'lost': 0, 'damaged_chunks': 0, 'errors': {%s}, \
                'slowest_ms': {%s}}]}\
                """.formatted(fault, hung, errors, slowest);
        return record("site-mfsha", "site", "", result);
    }

    @Test
    void siteTableCountsHarmfulFaultsAndOmitsHungRoundsFromTheWaits() throws Exception {
        showTable("site");
        append(
                siteRound("host-lost", false, "'ENXIO': 3", "'unrelated-m2': 6000, 'images': 31000, 'appends': 10"),
                siteRound("host-lost", false, "", "'unrelated-m2': 1000, 'images': 1000, 'appends': 30"),
                siteRound("host-lost", true, "", ""));
        assertThat(report()).contains("host | 16.0 (31.0) | 3.5 (6.0) | 16.0 (31.0) | 0.02 (0.03) | 2 of 3 |");
    }

    @Test
    void applicationWaitCoversOnlyTheNamedFaultAndRefusesToHideAHang() throws Exception {
        Files.writeString(readme, "<span data-figure=\"application_wait host-lost\"></span>\n");
        append(
                siteRound("host-lost", false, "", "'data': 1000, 'images': 10"),
                siteRound("host-lost", false, "", "'data': 10, 'images': 3000"),
                siteRound("switchover", false, "", "'data': 7000"));
        assertThat(report()).contains(">2.0 s<");
        append(siteRound("host-lost", true, "", ""));
        assertFails("an operation did not end");
    }

    @Test
    void lossCountsAddUpAcrossTrials() throws Exception {
        showTable("losses");
        String takeover = "{'record': 'takeover', 'acknowledged': 600, 'missing': 2}";
        for (String last : List.of("recheck", "failure")) {
            String result = "{'records': [" + takeover + ", {'record': '" + last + "'}]}";
            append(record("losses-host-loss-synchronous", "losses", "", result));
        }
        assertThat(report()).contains("| 2 | 1,200 | 4 | - | - | 1 |");
    }

    /** Returns a trial in which each load has three turns, with 50, 40 and 90 % of the plain throughput. */
    private static String overheadTrial() {
        List<String> loads = Stream.of("read", "mixed", "change")
                .map(operation -> "{'operation': '" + operation + "', "
                        + "'plain': {'operations_per_second': [2000, 1000, 500]}, "
                        + "'baseline': {'operations_per_second': [500, 100, 450]}, "
                        + "'mfsha': {'operations_per_second': [1000, 400, 450]}}")
                .toList();
        String agent = "{'cpu_milli': 15, 'resident_kib': 2048}";
        String idle = "{'leader': " + agent + ", 'standby': " + agent + ", 'witness': " + agent + "}";
        return record("overhead", "overhead", "", "{'loads': " + loads + ", 'idle': " + idle + "}");
    }

    /** Returns a trial with three turns, in which the extraction has 50, 25 and 100 % of the plain speed. */
    private static String applicationTrial() {
        String times = "{'extract': %d, 'read': 1, 'remove': 1}";
        String turn = "{'plain': " + times + ", 'mfsha': " + times + ", 'baseline': " + times.formatted(4500) + "}";
        List<String> turns =
                List.of(turn.formatted(1000, 2000), turn.formatted(2000, 8000), turn.formatted(3000, 3000));
        return record("applications-1ms", "applications", "", "{'turns_ms': " + turns + "}");
    }

    @Test
    void throughputComparesCorrespondingTurns() throws Exception {
        showTable("throughput");
        append(overheadTrial());
        assertThat(report()).contains("| changes | 1,000 | 50 % |");
    }

    @Test
    void idleAgentsAreShownInMebibytesAndPercent() throws Exception {
        showTable("idle agents");
        append(overheadTrial());
        assertThat(report()).contains("| witness | 2 MiB | 1.5 % |");
    }

    @Test
    void applicationSpeedComparesTheTwoSystemsWithinEachTurn() throws Exception {
        showTable("applications");
        append(applicationTrial());
        assertThat(report()).contains("| `tar --extract` | 2.0 | 3.0 | 50 % |");
    }

    @Test
    void comparisonWithABaselineIsOnlyPrinted() throws Exception {
        append(overheadTrial(), applicationTrial());
        assertThat(run(tree, "--baseline=" + tree.resolve(RESULTS)).output())
                .contains("| `tar --extract` | 150 % |", "| queries | 200 % |");
        assertThat(readme).content().contains(">old<");
    }

    @Test
    void reactionsToPausesAddUpAcrossTrialsAndOnlyThoseOfThisCommitArePublished() throws Exception {
        showTable("pauses");
        String pause = "{'mfsha': {'leaders_replaced': 1, 'chunkservers_dropped': 0},"
                + " 'baseline': {'leaders_replaced': 0, 'chunkservers_dropped': 2}}";
        String trial = record("pauses", "pauses", "", "{'load_ms': 90000, 'pauses': " + List.of(pause, pause) + "}");
        append(trial, trial);
        assertThat(report()).contains("| mfsha | 3 | 4 | 4 | 0 |").doesNotContain("baseline");
        assertThat(run(tree, "--baseline=" + tree.resolve(RESULTS)).output()).contains("| baseline | 3 | 4 | 0 | 8 |");
    }

    /** Returns a trial in a trio, in which all calls but the appends have waited for 0.5 s. */
    private static String waitTrial(String tool, String fault, int appendMillis) {
        String others = Stream.of(TimedCalls.Kind.values())
                .filter(kind -> kind != TimedCalls.Kind.APPENDS)
                .map(kind -> "'" + kind.label() + "': 500")
                .collect(Collectors.joining(", "));
        String result = "{'fault': '%s', 'slowest_ms': {'appends': %d, %s}, 'unfinished': [%s], 'errors': {}}"
                .formatted(fault, appendMillis, others, appendMillis >= 45_000 ? "'appends'" : "");
        return record("waits-" + tool, "waits", "'tool': '" + tool + "', 'layout': 'trio', 'files': 1000", result);
    }

    @Test
    void waitsShowTheMedianAndTheWorstOfEachFaultBesideTheOtherTool() throws Exception {
        showTable("waits");
        assertThat(report()).contains("Not measured.");
        assertThat(run(tree, "--check")).isEqualTo(new Run(0, ""));

        Files.writeString(readme, """
                <span data-figure="slowest_call waits-mfsha hang"></span>
                <!-- waits -->
                <!-- end -->
                """);
        append(
                waitTrial("keepalived", "hang", 45_000).replace("\"errors\": {}", "\"errors\": {\"reads EIO\": 2}"),
                waitTrial("mfsha", "hang", 4000),
                waitTrial("mfsha", "hang", 45_000),
                waitTrial("mfsha", "hang", 100));
        for (WaitTrial.Fault fault : EnumSet.complementOf(EnumSet.of(WaitTrial.Fault.HANG))) {
            append(waitTrial("mfsha", Trial.id(fault), 700));
        }

        String usual = " 0.50 (0.50) |";
        assertThat(report())
                .contains(">4.0 s<", "Three hosts with all roles and 1,000 files:")
                .contains("| switchover | mfsha | 0.70 (0.70) |")
                .contains("| hang of mfsmaster | mfsha | 4.0 (> 45.0) |" + usual.repeat(3) + " 4.0 (> 45.0) |"
                        + usual.repeat(5) + " 0 of 3 |\n| hang of mfsmaster | keepalived | > 45.0 (> 45.0) |")
                .contains(" 1 of 1 |");
    }

    @Test
    void ageOfAnUnknownCommitFailsNothing() throws Exception {
        append(stall("mfsha", 1000));
        Run run = run(tree, "--age");
        assertThat(run.output()).contains("mfsha-host-loss-10m: age unknown");
        assertThat(run.status()).isZero();
    }
}
