package org.mfsha.cli.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.backup.verify.VerificationLog;
import org.mfsha.agent.monitoring.http.Metrics;
import org.mfsha.agent.network.crypto.DatagramSecurity;
import org.mfsha.agent.network.crypto.DecryptResult;
import org.mfsha.agent.network.crypto.KeyRing;
import org.mfsha.agent.network.messages.MessageTypes;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.FakeHost;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.SharedConfig;
import org.mfsha.node.installation.Charts;
import org.mfsha.node.installation.ExportAccounts;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.status.Verification;
import org.mfsha.node.storage.Maintenance;
import org.mfsha.node.storage.StoredData;

/**
 * Checks the promises of docs/reference/platforms.md against the interfaces of the preceding release, in {@code
 * src/test/resources/previous-release}. Only a release replaces those files: start a lab with {@code --layout PAIR},
 * switch over twice, and save the same output from m2. {@link StoredData} has the files that are never replaced.
 */
final class CompatibilityTest {
    /** Components that the preceding release declares as optional, but always sends. Their encoding is the same. */
    private static final Pattern ALWAYS_SENT = Pattern.compile("Optional<Long> (harmless|proxiedClientsTotal)");

    private final Path release = Path.of(System.getProperty("mfsha.root"), "node/src/test/resources/previous-release");

    @Test
    void acceptsConfigurationWithEveryKeyOfInternalElection() throws Exception {
        Config config = new ConfigReader(new FakeHost()).read(release.resolve("mfsha.cfg"));

        assertThat(config.cluster().self().name()).isEqualTo("m1");
        assertThat(config.warnings()).noneMatch(warning -> warning.message().contains("is ignored"));
    }

    /** The tests named {@code Stored*} open the other files. */
    @Test
    void readsStoredSettingsAndReports(@TempDir Path directory) throws Exception {
        Path data = StoredData.copy("0.7.0/standby", directory);
        assertThat(Maintenance.in(data, "m2").blocker().orElseThrow())
                .startsWith("in maintenance mode since 2027-01-05T15:16:43Z");
        assertThat(DurableFile.read(data.resolve("superseded-nodes"))).contains(List.of("old1", "old2"));
        assertThat(SharedConfig.decode(
                                DurableFile.read(data.resolve("moosefs-config")).orElseThrow())
                        .text(SettingsFile.EXPORTS))
                .isEqualTo("* / rw\n");
        for (String name : List.of("moosefs-config-version", "settings-version")) {
            String version = DurableFile.read(data.resolve(name)).orElseThrow().getFirst();
            assertThat(SharedConfig.generation(Long.parseLong(version))).isEqualTo(1);
        }
        assertThat(VerificationLog.open(data.resolve("verifications.jsonl")).all())
                .extracting(Verification::result, Verification::version)
                .containsExactly(tuple(Verification.Result.EQUAL, 53L));

        Path formerLeader = StoredData.copy("0.7.0/former-leader", directory);
        List<String> accounts =
                DurableFile.read(formerLeader.resolve("export-accounts")).orElseThrow();
        assertThat(ExportAccounts.decode(accounts).ids())
                .isEqualTo(Map.of(
                        new ExportAccounts.Account(ExportAccounts.Kind.USER, "alice"), "1000:100",
                        new ExportAccounts.Account(ExportAccounts.Kind.GROUP, "domain users"), "513"));
        var charts = new ByteArrayOutputStream();
        new Charts(formerLeader).copyTo(charts);
        assertThat(charts.toString(StandardCharsets.US_ASCII)).isEqualTo("charts of mfsmaster\n");
    }

    /** {@code left-TIME} is a former DATA_PATH, which mfsha does not read again. */
    @Test
    void hasStoredSampleOfEveryFileInTheManual() throws IOException {
        List<String> listed =
                Files.readAllLines(Path.of(System.getProperty("mfsha.root"), "docs/reference/manual.md")).stream()
                        .filter(line -> line.startsWith("- `DATA_PATH/"))
                        .flatMap(line -> Stream.of(line.replaceFirst("- `DATA_PATH/([^`/]+).*", "$1")
                                .split(", ")))
                        .filter(name -> !name.equals("left-TIME"))
                        .toList();

        try (Stream<Path> samples = Files.walk(StoredData.ROOT, 3)) {
            assertThat(samples.map(file -> file.getFileName().toString())).containsAll(listed);
        }
        assertThat(listed).contains("voter-state", "archive");
    }

    @Test
    void readsAndWritesAllMembersOfJsonOutput() throws IOException {
        Object status = RecordJson.parse(Object.class, Files.readString(release.resolve("status.json")));
        Object history = RecordJson.parse(Object.class, Files.readString(release.resolve("history.json")));

        assertContains(reparse(RecordJson.read(Status.class, status)), status);
        assertContains(reparse(RecordJson.readList(TakeoverRecord.class, history)), history);
    }

    private static Object reparse(Object value) {
        return RecordJson.parse(Object.class, RecordJson.toLine(value));
    }

    /** After an upgrade of the package, the new commands query the old agent. */
    @Test
    void readsRemovedProblemIdsAndListsThemInTheChangelog() throws IOException {
        String changelog = Files.readString(Path.of(System.getProperty("mfsha.root"), "CHANGELOG.md"));
        for (String id : Files.readAllLines(release.resolve("problem-ids.txt"))) {
            ProblemId read = RecordJson.read(ProblemId.class, id);
            if (!read.label().equals(id)) {
                assertThat(read).isEqualTo(ProblemId.AGENT_OUTDATED);
                assertThat(changelog).contains("`" + id + "`");
            }
        }
    }

    /** Asserts that two JSON values are equal, except that the current one may have additional members. */
    private static void assertContains(Object current, Object stored) {
        switch (stored) {
            case Map<?, ?> members ->
                members.forEach((name, value) -> {
                    Object member = ((Map<?, ?>) current).get(name);
                    assertThat(member).as("the member %s", name).isNotNull();
                    if (!name.equals("guide")) { // It is derived from the ID, and names a page of this release.
                        assertContains(member, value);
                    }
                });
            case List<?> items -> {
                for (int i = 0; i < items.size(); i++) {
                    assertContains(((List<?>) current).get(i), items.get(i));
                }
            }
            default -> assertThat(RecordJson.toLine(current)).isEqualTo(RecordJson.toLine(stored));
        }
    }

    @Test
    void keepsNamesAndTypesOfMetrics() throws IOException {
        assertThat(Metrics.ALL)
                .map(metric -> "# TYPE " + metric.name() + " " + metric.kind())
                .containsAll(Files.readAllLines(release.resolve("metrics.txt")));
    }

    /** A release copies {@code cli/target/messages.txt}, which this test writes. */
    @Test
    void onlyAppendsOptionalFieldsToMessagesBetweenAgents() throws IOException {
        Map<String, List<String>> current = MessageTypes.layout();
        Files.write(
                Path.of(System.getProperty("mfsha.root"), "cli/target/messages.txt"),
                current.entrySet().stream()
                        .map(type -> type.getKey() + ": " + String.join("; ", type.getValue()))
                        .toList());

        for (String line : Files.readAllLines(release.resolve("messages.txt"))) {
            String[] fields = ALWAYS_SENT.matcher(line).replaceAll("long $1").split(": ?|; ");
            String type = fields[0];
            List<String> stored = List.of(fields).subList(1, fields.length);
            assertThat(current).containsKey(type);
            List<String> parts = current.get(type).stream()
                    .map(part -> ALWAYS_SENT.matcher(part).replaceAll("long $1"))
                    .toList();
            if (type.startsWith("record")) {
                assertThat(parts.stream().limit(stored.size())).as(type).isEqualTo(stored);
                assertThat(parts.stream().skip(stored.size()))
                        .as("the new components of " + type)
                        .allMatch(component -> component.startsWith("Optional<"));
            } else {
                assertThat(parts).as(type).containsAll(stored);
            }
        }
    }

    /** The datagram is the first from m2 to m1, with the older of the two keys in the key file. */
    @Test
    void readsKeyFileAndAuthenticatesDatagram(@TempDir Path directory) throws Exception {
        Path keyFile = Files.copy(StoredData.ROOT.resolve("0.7.0/etc/key.txt"), directory.resolve("mfsha.key"));
        Files.setPosixFilePermissions(keyFile, PosixFilePermissions.fromString("rw-------"));
        byte[] datagram = Base64.getMimeDecoder().decode(Files.readAllBytes(release.resolve("datagram.txt")));
        KeyRing keys = new KeyRing(KeyFile.read(keyFile));

        assertThat(new DatagramSecurity(keys, "m1", 1, new SecureRandom())
                        .decrypt(datagram, datagram.length, Optional.of(InetAddress.getLoopbackAddress()), 0))
                .isEqualTo(new DecryptResult.UnknownIncarnation("m2"));
    }
}
