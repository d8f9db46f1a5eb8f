package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.master.standby.PrivateHost;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.node.archive.ArchiveFixtures;
import org.mfsha.node.config.Config;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ControlServer;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.control.OperationTable;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.status.RiskExamples;
import org.mfsha.node.storage.VoterStateFile;

/** Tests {@code mfsha leave} while no mfsmaster serves, and which metadata it gives to the plain mfsmaster. */
@Tag("moosefs")
final class ForcedLeaveIT {
    private static final String FORCED = "leave --yes --master --force";
    private static final String FIRST = "1700000000|CREATE(1,first-name,2,511,18,0,0,0):2";
    private static final String SECOND = "1700000000|CREATE(1,second-name,2,511,18,0,0,0):3";

    /** Refers to a nonexistent inode, which makes mfsmaster's replay fail. */
    private static final String INVALID = "1700000000|ACCESS(987654)";

    private final StringWriter output = new StringWriter();

    @AutoClose
    private PrivateHost host;

    private Path file;
    private Path served;

    @BeforeEach
    void configure() throws Exception {
        host = new PrivateHost();
        Config config = host.config();
        KeyFile.create(config.local().keyFile(), new SecureRandom());
        served = config.master().dataPath().resolve("metadata.mfs");
        file = Files.writeString(config.local().keyFile().resolveSibling("mfsha.cfg"), host.configText());
    }

    private ReplicaDir createReplica(String... entries) throws Exception {
        ReplicaDir replica = host.createReplica(entries);
        host.store().saveLineage(replica.directory(), ArchiveFixtures.lineage(replica.checkpointVersion()));
        return replica;
    }

    private int run(String command) throws Exception {
        var writer = new PrintWriter(output, true);
        var exit = new AtomicInteger();
        host.run(() -> exit.set(Cli.run(_ -> ExitStatus.OK, writer, writer, (command + " -c " + file).split(" ", -1))));
        return exit.get();
    }

    private void assertRefused(String command, String reason) throws Exception {
        assertThat(run(command)).as("%s", output).isNotZero();
        assertThat(output.toString()).contains(reason);
        assertThat(file).exists();
        assertThat(served).doesNotExist();
    }

    /** Runs a command that must succeed, and returns the metadata, which contains the names of all files. */
    private String leave(String command) throws Exception {
        assertThat(run(command)).as("%s", output).isZero();
        assertThat(file).doesNotExist();
        return Files.readString(served, StandardCharsets.ISO_8859_1);
    }

    @Test
    void forceServesAllEntriesOfNodeThatWasNotTheLeader() throws Exception {
        createReplica(FIRST, SECOND);

        assertRefused("leave --yes --master", "this node is not the leader");
        assertThat(leave(FORCED)).contains("first-name", "second-name");
    }

    @Test
    void candidateThatMayHaveTheLastCopyLeavesOnlyIfTheOutageIsAccepted() throws Exception {
        long version = createReplica(FIRST).checkpointVersion();
        Lineage lineage = ArchiveFixtures.lineage(version);
        var voter = new VoterStateFile(host.config().local().dataPath().resolve("voter-state"));
        voter.initialize();
        voter.save(new VoterState(lineage.epoch(), lineage));

        assertRefused("leave --yes", "may have the last copy");
        assertThat(run("leave --yes --allow-outage")).as("%s", output).isZero();
    }

    @Test
    void skipEntryOmitsOnlyTheEntryThatMfsmasterRejects() throws Exception {
        long invalid = createReplica(FIRST, INVALID, SECOND).checkpointVersion() + 1;

        assertRefused(FORCED, "Restoring with");
        assertThat(leave(FORCED + " --skip-entry " + invalid + " --skip-entry 9999"))
                .contains("first-name", "second-name");
        assertThat(output.toString()).containsOnlyOnce("has no effect").contains("--skip-entry 9999 has no effect");
    }

    @Test
    void metadataServesTheGivenFileInsteadOfTheNewestEntries() throws Exception {
        long version = createReplica(FIRST, SECOND).checkpointVersion() + 1;
        Path restored = file.resolveSibling("restored");
        assertThat(run("restore --version " + version + " --into " + restored))
                .as("%s", output)
                .isZero();

        assertRefused(FORCED + " --metadata " + host.config().master().cfg(), "mfsmaster.cfg");
        assertThat(leave(FORCED + " --metadata " + restored.resolve("metadata.mfs")))
                .contains("first-name")
                .doesNotContain("second-name");
    }

    @Test
    void refusesToStartIfTheInstallationHasNoRoomForTheMetadata() throws Exception {
        createReplica(FIRST);
        Path installation = Files.createDirectories(host.config().master().dataPath());
        PrivateHost.execute("mount", "-t", "tmpfs", "-o", "size=1", "full", installation.toString());
        try {
            Files.writeString(installation.resolve("filler"), "occupies the only page");

            assertRefused(FORCED, "free some space");
        } finally {
            PrivateHost.execute("umount", installation.toString());
        }
    }

    @Test
    void refusesToLeaveWithoutAMasterIfThisNodeMayHaveTheLastCopy() throws Exception {
        Path socket = file.resolveSibling("control.sock");
        Files.writeString(file, "CONTROL_SOCKET = " + socket + "\n", StandardOpenOption.APPEND);
        var operations = new OperationTable();
        operations.add(Api.STATUS, (_, _) -> RiskExamples.status("a", "a maintenance, b unreachable, w unreachable"));

        try (var _ = new ControlServer(socket, operations, Duration.ofMinutes(1))) {
            assertRefused("leave --yes", "may have the last copy of the metadata");
        }
    }
}
