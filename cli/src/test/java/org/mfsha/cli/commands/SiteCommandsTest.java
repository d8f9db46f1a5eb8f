package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.RiskExamples;
import org.mfsha.node.status.TestJson;

/** Tests the commands that act on all nodes: {@code shutdown} and {@code set}. */
final class SiteCommandsTest {
    private static final String HEALTHY = "m1 leader, m2 standby hot sync, w1 witness";

    @TempDir
    private Path directory;

    @AutoClose
    private MockNode node;

    private final List<Record> changes = new CopyOnWriteArrayList<>();

    @BeforeEach
    void start() throws Exception {
        node = MockNode.witness(directory);
        node.operations.add(Api.SET, (request, _) -> {
            changes.add(request);
            return new Api.KeySet(request.key(), request.value(), List.of("m1", "m2", "w1"));
        });
    }

    /** The leader is still there in the first status after its stop. */
    private void serveShutdown(Api.SiteStop effect) {
        var afterStop = new ConcurrentLinkedQueue<>(List.of(HEALTHY, "m1 unreachable, m2 unreachable, w1 witness"));
        node.operations
                .add(Api.STATUS, (_, _) -> RiskExamples.status("w1", changes.isEmpty() ? HEALTHY : afterStop.remove()))
                .add(Api.SHUTDOWN, (request, _) -> {
                    if (!request.dryRun()) {
                        changes.add(request);
                    }
                    return effect;
                });
    }

    @ParameterizedTest
    @CsvSource({"shutdown --dry-run, 0", "shutdown, 1"})
    void shutdownNamesMountsAndUnreachableNodesBeforeItStopsAnything(String command, int exitStatus) {
        var mount = new Api.Mount(1, 7, "10.77.0.21", "/mnt\n\033[2J");
        serveShutdown(new Api.SiteStop(List.of("m1"), List.of("m2"), List.of(mount)));

        assertThat(node.run(command)).isEqualTo(exitStatus);

        assertThat(node.out()).contains("exit on m1.", "\n  10.77.0.21:/mnt??[2J\n", "m2, which may take over");
        assertThat(changes).isEmpty();
    }

    @Test
    void shutdownEndsWhenTheLeaderIsGone() {
        serveShutdown(new Api.SiteStop(List.of("m1", "m2"), List.of(), List.of()));

        assertThat(node.run("shutdown --yes")).as("%s", node).isZero();

        assertThat(changes).hasSize(1);
        assertThat(node.err()).contains("waiting for the master to stop");
        assertThat(node.out()).contains("No client is mounted", "has stopped").doesNotContain("WARNING");
    }

    @Test
    void shutdownPrintsOnlyJsonWithTheExactMountPoint() {
        var mount = new Api.Mount(1, 7, "10.77.0.21", "/mnt\n\udcff");
        serveShutdown(new Api.SiteStop(List.of("m1"), List.of("m2"), List.of(mount)));

        assertThat(node.run("shutdown --yes --json")).as("%s", node).isZero();

        Map<String, Object> result = TestJson.parseObject(node.out());
        assertThat(result).containsEntry("unreachable", List.of("m2"));
        assertThat(result.get("mounts")).asString().contains(mount.mountPoint());
    }

    @ParameterizedTest
    @CsvSource({
        "set log_level=debug, LOG_LEVEL, debug, false, 'LOG_LEVEL is now debug on m1, m2, w1'",
        "set LOG_LEVEL= --dry-run, LOG_LEVEL, '', true, LOG_LEVEL would be unset",
        "set A=b=c --json, A, b=c, false, '\"value\" : \"b=c\"'"
    })
    void setSendsKeyAndValue(String command, String key, String value, boolean dryRun, String output) {
        assertThat(node.run(command)).as("%s", node).isZero();

        assertThat(changes).containsExactly(new Api.SetKey(key, value, dryRun));
        assertThat(node.out()).contains(output);
    }

    @Test
    void settingStrictModeWithoutStandbyNeedsTheOption() {
        node.operations.add(Api.STATUS, (_, _) -> RiskExamples.status("w1", "m1 leader, m2 rebuilding, w1 witness"));

        assertThat(node.run("set synchronous=Strict")).isEqualTo(ExitStatus.FAILED);
        assertThat(changes).isEmpty();

        assertThat(node.run("set synchronous=Strict --allow-outage")).isZero();
        assertThat(changes).hasSize(1);
    }
}
