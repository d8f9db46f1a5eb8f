package org.mfsha.node.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.linux.ProcessProtection;
import org.mfsha.moosefs.files.DurableFile;

final class ReplicaDirStoreIT {
    private static final Lineage LINEAGE =
            new Lineage(List.of(new EpochRecord(4, new NodeId("a"), 100, EpochRecord.Reason.SWITCHOVER)));

    @TempDir
    private Path root;

    private ReplicaDirStore store;

    @BeforeEach
    void openStore() throws IOException {
        store = new ReplicaDirStore(root, Ownership.of("daemon", "daemon"));
    }

    @Test
    void openingStoreDeniesAccessToOtherUsers() throws Exception {
        Path secret = Files.writeString(root.resolve("replicas/names"), "of all files");
        Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(root.resolve("replicas"), PosixFilePermissions.fromString("rwxr-xr-x"));
        assertThat(readAs(secret, "nobody")).isZero();

        openStore();

        assertThat(readAs(secret, "daemon")).isZero();
        assertThat(readAs(secret, "nobody")).isNotZero();
        assertThat(Files.getPosixFilePermissions(root.resolve("replicas")))
                .isEqualTo(PosixFilePermissions.fromString("rwxr-x---"));
    }

    /**
     * The agent's umask denies other users access to the files that it creates, and mfsmaster's user is one of them.
     */
    @Test
    void mfsmasterUserCanReadFilesThatRootCreatesInRunDirectory() throws Exception {
        int before = ProcessProtection.umask(0027);
        Path file;
        try {
            Path workDir = Files.createDirectory(root.resolve("run/verify-1"));
            file = Files.writeString(workDir.resolve("metadata.mfs"), "for mfsmaster");
        } finally {
            ProcessProtection.umask(before);
        }

        assertThat(readAs(file, "daemon")).isZero();
        assertThat(readAs(file, "nobody")).isNotZero();
    }

    /** Reads a file in a process that runs as the given user, and returns the exit status. */
    private static int readAs(Path file, String user) throws IOException, InterruptedException {
        return new ProcessBuilder(
                        "setpriv",
                        "--reuid",
                        user,
                        "--regid",
                        user.equals("nobody") ? "nogroup" : user,
                        "--clear-groups",
                        "cat",
                        file.toString())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start()
                .waitFor();
    }

    @Test
    void firstReplicaHasNumberOne() throws IOException {
        assertThat(store.nextReplicaDir()).isEqualTo(root.resolve("replicas/000001"));
    }

    @Test
    void doesNotReuseNumberOfExistingReplica() throws IOException {
        createReplicaDir();

        assertThat(store.nextReplicaDir()).isEqualTo(root.resolve("replicas/000002"));
    }

    @Test
    void doesNotReuseNumberOfArchivedReplica() throws IOException {
        store.archive(createReplicaDir(), "replaced");

        assertThat(store.nextReplicaDir()).isEqualTo(root.resolve("replicas/000002"));
    }

    @Test
    void doesNotReuseNumberAfterRestart() throws IOException {
        store.archive(createReplicaDir(), "replaced");
        store.archive(createReplicaDir(), "replaced");
        openStore();

        assertThat(store.nextReplicaDir()).isEqualTo(root.resolve("replicas/000003"));
    }

    @Test
    void numberingIgnoresUnrelatedDirectories() throws IOException {
        createReplicaDir();
        Files.createDirectory(root.resolve("replicas/my-copy"));
        Files.createDirectory(root.resolve("replicas/000007.bak"));
        Files.createDirectory(root.resolve("archive/lost+found"));

        assertThat(store.nextReplicaDir()).isEqualTo(root.resolve("replicas/000002"));
    }

    @Test
    void emptyStoreHasNoNewestReplica() throws IOException {
        assertThat(store.newestReplicaDir()).isEmpty();
    }

    @Test
    void newestReplicaHasHighestNumberIfLineagesAreEqual() throws IOException {
        for (int i = 0; i < 11; i++) {
            store.saveLineage(createReplicaDir(), LINEAGE);
        }

        assertThat(store.newestReplicaDir()).contains(root.resolve("replicas/000011"));
    }

    @Test
    void newestReplicaPrefersLaterEpochOverHigherNumber() throws IOException {
        Path served = createReplicaDir();
        Path newer = createReplicaDir();
        store.saveLineage(newer, LINEAGE);
        store.saveLineage(
                served, LINEAGE.followedBy(new EpochRecord(5, new NodeId("a"), 200, EpochRecord.Reason.LEASE_LOST)));

        assertThat(store.newestReplicaDir()).contains(served);
    }

    @Test
    void newestReplicaIgnoresIncompleteReplica() throws IOException {
        Path complete = createReplicaDir();
        store.saveLineage(complete, LINEAGE);
        Files.createFile(createReplicaDir().resolve("metadata.mfs.back"));

        assertThat(store.newestReplicaDir()).contains(complete);
    }

    @Test
    void newestReplicaIgnoresArchivedReplica() throws IOException {
        Path replicaDir = createReplicaDir();
        store.saveLineage(replicaDir, LINEAGE);
        store.archive(replicaDir, "replaced");

        assertThat(store.newestReplicaDir()).isEmpty();
    }

    @Test
    void listsAllReplicasExceptExcludedOnes() throws IOException {
        Path first = createReplicaDir();
        Path second = createReplicaDir();
        Path third = createReplicaDir();

        assertThat(store.replicaDirsExcept(List.of(second))).containsExactly(first, third);
    }

    @Test
    void archiveMovesReplicaToDirectoryNamedByNumberTimeAndReason() throws IOException {
        Path replicaDir = createReplicaDir();
        Files.writeString(replicaDir.resolve("changelog.0.mfs"), "1: X()\n");

        Path archived = store.archive(replicaDir, "failed-takeover");

        assertThat(replicaDir).doesNotExist();
        assertThat(archived.getParent()).isEqualTo(root.resolve("archive"));
        assertThat(archived.getFileName().toString()).matches("000001-[0-9]{8}-[0-9]{6}-failed-takeover");
        assertThat(archived.resolve("changelog.0.mfs")).hasContent("1: X()");
    }

    @Test
    void lineageSurvivesRestart() throws IOException {
        Path replicaDir = createReplicaDir();
        store.saveLineage(replicaDir, LINEAGE);
        openStore();

        assertThat(store.lineage(replicaDir)).isEqualTo(LINEAGE);
    }

    @Test
    void readingMissingLineageFails() throws IOException {
        Path replicaDir = createReplicaDir();

        assertThatThrownBy(() -> store.lineage(replicaDir))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("missing");
    }

    @Test
    void rejectsLineageFileWithWrongHeader() throws IOException {
        Path replicaDir = createReplicaDir();
        DurableFile.write(replicaDir.resolve("mfsha.lineage"), List.of("mfsha voter-state 1"));

        assertThatThrownBy(() -> store.lineage(replicaDir)).hasMessageContaining("not a valid lineage file");
    }

    @Test
    void chownsReplicaDirectoryAndItsFilesToMfsmasterUser() throws IOException {
        Path replicaDir = createReplicaDir();
        Path file = Files.createFile(replicaDir.resolve("metadata.mfs.back"));

        store.chownToMaster(replicaDir);

        assertThat(List.of(Files.getOwner(replicaDir), Files.getOwner(file)))
                .allSatisfy(owner -> assertThat(owner.getName()).isEqualTo("daemon"));
    }

    @Test
    void eachEpochHasItsOwnLeaderLogFile() {
        assertThat(store.leaderLog(7)).isEqualTo(root.resolve("leader-log/epoch-000007.mfs"));
        assertThat(store.leaderLog(8)).isNotEqualTo(store.leaderLog(7));
    }

    @Test
    void listsAllSegmentsOfLastLeaderLogInLineage() throws IOException {
        Lineage bumped = new Lineage(List.of(
                new EpochRecord(6, new NodeId("a"), 50, EpochRecord.Reason.SWITCHOVER),
                new EpochRecord(7, new NodeId("b"), 100, EpochRecord.Reason.SWITCHOVER),
                new EpochRecord(8, new NodeId("b"), EpochRecord.SAME_LOG, EpochRecord.Reason.EPOCH_BUMP)));
        for (String name : List.of("6", "7.000000000200", "7", "7.000000000300", "70")) {
            String[] parts = name.split("\\.", 2);
            String rest = parts.length > 1 ? "." + parts[1] : "";
            Files.createFile(
                    root.resolve("leader-log/epoch-" + "0".repeat(6 - parts[0].length()) + parts[0] + rest + ".mfs"));
        }

        assertThat(store.leaderLogs(bumped))
                .containsExactly(
                        root.resolve("leader-log/epoch-000007.mfs"),
                        root.resolve("leader-log/epoch-000007.000000000200.mfs"),
                        root.resolve("leader-log/epoch-000007.000000000300.mfs"));
        assertThat(store.leaderLogs(Lineage.EMPTY)).isEmpty();
    }

    @Test
    void quarantineMarkerRoundTripsWithNewlineReplaced() throws IOException {
        Path replicaDir = createReplicaDir();
        assertThat(QuarantineMarker.read(replicaDir)).isEmpty();

        new QuarantineMarker(55, "takeover failed:\nno address").write(replicaDir);

        assertThat(QuarantineMarker.read(replicaDir)).contains(new QuarantineMarker(55, "takeover failed: no address"));
    }

    private Path createReplicaDir() throws IOException {
        return Files.createDirectory(store.nextReplicaDir());
    }
}
