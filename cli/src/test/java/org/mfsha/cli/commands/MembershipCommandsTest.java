package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.core.NodeKind;
import org.mfsha.core.history.Position;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.control.Outcome;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.status.NewClusterPreview;

/** Tests the commands that change who belongs to the cluster. */
final class MembershipCommandsTest {
    @TempDir
    private Path directory;

    @AutoClose
    private MockNode node;

    private final List<Record> requests = new CopyOnWriteArrayList<>();

    @BeforeEach
    void start() throws Exception {
        node = MockNode.witness(directory);
        node.operations
                .add(Api.MEMBER_ADD, (request, _) -> accept(request))
                .add(Api.MEMBER_REMOVE, (request, _) -> accept(request))
                .add(Api.MEMBER_PREFER, (request, _) -> accept(request))
                .add(Api.NEW_CLUSTER, (request, _) -> accept(request))
                .add(Api.RELOAD, (request, _) -> accept(request));
    }

    private Outcome accept(Record request) {
        requests.add(request);
        return Outcome.of("accepted");
    }

    @ParameterizedTest
    @CsvSource({
        "m3=127.0.0.4, 127.0.0.4, CANDIDATE, false",
        "m3@127.0.0.4+127.0.1.4 --witness --dry-run, 127.0.0.4+127.0.1.4, WITNESS, true",
        "m3=127.0.0.4 --remote --json, 127.0.0.4, REMOTE, false"
    })
    void addSendsTheAddressesAndTheKind(String arguments, String addresses, NodeKind kind, boolean dryRun) {
        assertThat(node.run("member add " + arguments)).as("%s", node).isZero();

        assertThat(requests).containsExactly(new Api.AddMember("m3", addresses, kind, dryRun));
        assertThat(node.out()).contains("accepted");
    }

    @Test
    void removeAndPreferPassTheDryRunOn() {
        assertThat(node.run("member remove m2 -n")).isZero();
        assertThat(node.run("member prefer m2")).isZero();

        assertThat(requests).containsExactly(new Api.RemoveMember("m2", true), new Api.PreferMember("m2", false));
    }

    @Test
    void newClusterIsForcedOnlyAtThePositionThatWasConfirmed() {
        var position = new Position(3, 70);
        var preview = new NewClusterPreview(
                "m2", position, Optional.empty(), List.of("m1"), List.of("10.0.0.9"), false, List.of(), List.of());
        node.operations.add(Api.NEW_CLUSTER_PREVIEW, (_, _) -> preview);

        assertThat(node.run("force-new-cluster")).isEqualTo(ExitStatus.FAILED);
        assertThat(node.out()).contains("m1 will be excluded");
        assertThat(requests).isEmpty();

        assertThat(node.run("force-new-cluster --yes")).isZero();
        assertThat(requests).containsExactly(new Api.NewCluster(position));
    }

    @Test
    void rotationAddsValidKeyAndOnlyThenReloadsTheAgent() throws Exception {
        Path file = directory.resolve("key");
        String old = KeyFile.export(file).lines().toList().getLast();
        String added = KeyFile.generate(new SecureRandom());
        String secret = added.lines().toList().getLast();

        assertThat(node.run("rotate-key start", "no key\n")).isEqualTo(ExitStatus.CONFIGURATION);
        assertThat(requests).isEmpty();

        assertThat(node.run("rotate-key start", added)).as("%s", node).isZero();
        assertThat(file).content().contains(old, secret);
        assertThat(node.toString()).doesNotContain(secret);
        assertThat(requests).hasSize(1);
    }
}
