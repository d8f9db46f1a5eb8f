package org.mfsha.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mfsha.node.archive.ArchiveFixtures.catalogue;
import static org.mfsha.node.archive.ArchiveFixtures.lineage;
import static org.mfsha.node.archive.ArchiveFixtures.segment;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.core.NodeKind;
import org.mfsha.core.history.Position;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.status.NodeStatus;
import org.mfsha.node.status.Role;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.StatusExamples;

/** The operator runs {@code mfsha leave} on m1. */
final class LeaveRulesTest {
    private static final LeaveRules MASTER = rules("--master");
    private static final LeaveRules FORCED = rules("--master --force");

    private static LeaveRules rules(String options) {
        return new LeaveRules(options.contains("--master"), options.contains("--force"), Optional.empty(), Set.of());
    }

    private static Status status(String leader, NodeStatus... nodes) {
        return StatusExamples.of(
                "m1", Optional.of(leader).filter(name -> !name.equals("none")), "", 2, List.of(nodes), List.of());
    }

    private static NodeStatus node(String name, NodeKind kind, boolean reachable) {
        return StatusExamples.node(name, kind, Role.STANDBY, false, reachable);
    }

    /** Returns the reason for the refusal, or "allowed". */
    private static String verdict(LeaveRules rules, Optional<Status> status, boolean lastLeader, boolean served) {
        try {
            rules.checkNode(NodeKind.CANDIDATE, status, lastLeader, () -> served);
            return "allowed";
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        }
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # options,        leader,  last leader, virtual IP served, verdict
            '',               m1,      false, true,  has the newest metadata
            '',               m2,      false, true,  allowed
            '',               none,    false, false, allowed
            '',               stopped, false, false, allowed
            '',               stopped, true,  false, has the newest metadata
            '',               stopped, true,  true,  allowed
            --master,         m1,      false, true,  allowed
            --master,         m2,      true,  true,  is not the leader
            --master,         none,    false, false, is not the leader
            --master,         none,    true,  false, allowed
            --master,         stopped, false, false, is not the leader
            --master,         stopped, true,  false, allowed
            --master,         stopped, true,  true,  is already serving
            --master --force, stopped, false, false, allowed
            --master --force, stopped, false, true,  is already serving
            --master --force, none,    false, false, allowed
            --master --force, none,    false, true,  is already serving
            --master --force, m1,      false, true,  m1 is the leader
            --master --force, m2,      false, false, m2 is the leader
            """)
    void keepsTheNewestMetadataInService(
            String options, String leader, boolean lastLeader, boolean served, String expected) {
        Optional<Status> status = leader.equals("stopped") ? Optional.empty() : Optional.of(status(leader));

        assertThat(verdict(rules(options), status, lastLeader, served)).contains(expected);
    }

    @Test
    void refusesMasterWhileUnreachableCandidateCouldTakeOver() {
        Status status = status("m1", node("m2", NodeKind.CANDIDATE, false));

        assertThat(verdict(MASTER, Optional.of(status), false, true)).startsWith("m2 is unreachable");
    }

    @Test
    void dissolvesAllOtherNodesWithMetadataButRequiresOnlyTheCandidates() {
        Status status = status(
                "m1",
                node("m1", NodeKind.CANDIDATE, true),
                node("m2", NodeKind.CANDIDATE, true),
                node("w1", NodeKind.WITNESS, false),
                node("r1", NodeKind.REMOTE, false));

        assertThat(verdict(MASTER, Optional.of(status), false, true)).isEqualTo("allowed");
        assertThat(LeaveRules.otherReplicas(status)).map(NodeStatus::name).containsExactly("m2", "r1");
    }

    @Test
    void servesTheEndOfTheLatestEpochAndNotALongerLostLog() throws IOException {
        Catalogue files = catalogue(lineage(10, 20), segment(1, 10, 10), segment(1, 10, 40), segment(2, 20, 30));

        assertThat(MASTER.source(files).position()).isEqualTo("2:30");
    }

    @Test
    void onlyForceIgnoresUnreadableFiles() throws IOException {
        Catalogue intact = catalogue(lineage(10), segment(1, 10, 10), segment(1, 10, 20));
        var damaged =
                new Catalogue(intact.root(), intact.segments(), intact.branches(), List.of("replica 7"), List.of());

        assertThatThrownBy(() -> MASTER.source(damaged)).hasMessageContainingAll("replica 7", "position 1:20");
        assertThat(FORCED.source(damaged).version()).isEqualTo(20);
    }

    @Test
    void onlyForceEndsBeforeAGap() throws IOException {
        Catalogue gap = catalogue(lineage(10), segment(1, 10, 10), segment(1, 10, 15), segment(1, 20, 30));

        assertThatThrownBy(() -> MASTER.source(gap)).hasMessageContaining("entry 15 is missing");
        assertThat(FORCED.source(gap).version()).isEqualTo(15);
    }

    @ParameterizedTest
    @CsvSource({
        "interposer-inactive, true, 100, allowed",
        "dissolved, true, 99, allowed",
        "interposer-inactive, true, 101, is not the leader",
        "interposer-inactive, false, 100, is not the leader",
        "no-replica, true, 100, is not the leader"
    })
    void withoutAnyInterposerOnlyTheNewestNodeNeedsNoForce(
            String reason, boolean reachable, long version, String expected) {
        Status status = status(
                "none", blocked("m1", "interposer-inactive", true, 100), blocked("m2", reason, reachable, version));

        assertThat(verdict(MASTER, Optional.of(status), false, false)).contains(expected);
    }

    private static NodeStatus blocked(String name, String reason, boolean reachable, long version) {
        return new NodeStatus(
                name,
                NodeKind.CANDIDATE.label(),
                Role.STANDBY,
                reachable,
                false,
                Optional.of(reason),
                2,
                Optional.of(new Position(2, version)),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                List.of(),
                Optional.of(reason),
                Optional.empty(),
                Optional.empty());
    }

    /** Otherwise the operator would prefer this node to one that has the whole first epoch. */
    @Test
    void positionOmitsEpochThatTheEntriesDoNotReach() throws IOException {
        Catalogue truncated = catalogue(lineage(10, 9000), segment(1, 10, 10), segment(1, 10, 15));

        assertThat(FORCED.source(truncated).position()).isEqualTo("1:15");
    }

    @Test
    void evenForceNeedsACheckpoint() {
        assertThatThrownBy(() -> FORCED.source(catalogue(lineage(10), segment(1, 10, 15))))
                .hasMessageContaining("no checkpoint is available");
    }

    @Test
    void evenForceDoesNotReplaceTheMetadataOfARunningMaster() {
        assertThatThrownBy(() -> FORCED.installation(true, true)).hasMessageContaining("omit --master");
    }

    @ParameterizedTest
    @CsvSource({
        "'', false, true, ARCHIVE",
        "'', true, true, KEEP",
        "'', false, false, KEEP",
        "--master, false, true, EXPORT"
    })
    void movesOnlyOutdatedMetadataThatNoMasterUses(
            String options, boolean unmanaged, boolean outdated, LeaveRules.Installation expected) throws IOException {
        assertThat(rules(options).installation(unmanaged, outdated)).isEqualTo(expected);
    }

    @Test
    void refusesDirectoryWithoutRoomForTheMetadata() throws IOException {
        LeaveRules.checkSpace(Path.of("/data"), 100, 100);

        assertThatThrownBy(() -> LeaveRules.checkSpace(Path.of("/data"), 99, 100))
                .hasMessageContainingAll("/data", "free some space");
    }
}
