package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.Eviction;
import org.mfsha.node.status.RecordJson;

final class EvictCommandTest {
    private static final Eviction.Mount LOCKING = new Eviction.Mount(
            7,
            "127.0.0.2",
            "/mnt",
            IntStream.range(0, 25).mapToObj(number -> "/" + number).toList(),
            true);

    private final List<Api.Evict> requests = new CopyOnWriteArrayList<>();

    @AutoClose
    private MockNode node;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        node = MockNode.witness(directory);
    }

    @Test
    void textForPeopleHasNoControlCharactersOfTheClient() {
        var mount = new Eviction.Mount(7, "10.77.0.31", "/mnt\033[2J", List.of("/a\nb"), true);

        assertThat(EvictCommand.describe("c1", mount)).isEqualTo("c1:/mnt?[2J (session 7): 1 locked file\n  /a?b\n");
    }

    @Test
    void partialListOfLocksIsNotShownAsComplete() {
        var mount = new Eviction.Mount(7, "10.77.0.31", "/mnt", List.of("/a"), false);

        assertThat(EvictCommand.describe("c1", mount)).startsWith("c1:/mnt (session 7): at least 1 locked file\n");
    }

    /** The leader finds the mounts, and evicts them unless there is a sign of life. */
    private void serve(List<String> signsOfLife, Eviction.Mount... mounts) {
        node.operations.add(Api.EVICT, (request, _) -> {
            requests.add(request);
            boolean evicted = signsOfLife.isEmpty() && !request.dryRun();
            return new Eviction(request.host(), List.of("127.0.0.2"), signsOfLife, List.of(mounts), evicted);
        });
    }

    @Test
    void releasesNothingWithoutConfirmation() {
        serve(List.of(), LOCKING);

        assertThat(node.run("evict m1")).isEqualTo(ExitStatus.FAILED);
        assertThat(node.out()).contains("25 locked files", "and 5 more", "only if m1 is OFF");
        assertThat(node.run("evict m1 --session 7")).isEqualTo(ExitStatus.FAILED);
        assertThat(node.out()).contains("have ENDED");
        assertThat(node.run("evict m1 --dry-run")).isZero();
        assertThat(node.out()).contains("releases the locks of 1 mount.");

        assertThat(requests).hasSize(3).allMatch(Api.Evict::dryRun);
    }

    @Test
    void sendsTheAddressOnlyOfAHostThatIsNoNode() {
        serve(List.of());

        assertThat(node.run("evict m1 --yes")).isZero();
        assertThat(node.out()).contains("has no session from 127.0.0.2", "locks of 0 mounts");
        assertThat(node.run("evict 127.0.0.9 --session 7 --yes")).isZero();

        assertThat(requests)
                .containsExactly(
                        new Api.Evict("m1", List.of(), List.of(), false),
                        new Api.Evict("127.0.0.9", List.of("127.0.0.9"), List.of(7L), false));
    }

    @ParameterizedTest
    @CsvSource({"m1, name that mount with --session", "m1 --yes, Switch m1 off", "m1 --session 7, it answers"})
    void signOfLifeFailsTheCommand(String arguments, String advice) {
        serve(List.of("it answers"), LOCKING);

        assertThat(node.run("evict " + arguments)).isEqualTo(ExitStatus.FAILED);

        assertThat(node.err()).contains("sign of life: it answers", advice);
        assertThat(node.out()).doesNotContain("Evicted");
        assertThat(requests).hasSize(1);
    }

    @Test
    void jsonOfARefusalListsAllFiles() {
        serve(List.of("it answers"), LOCKING);

        assertThat(node.run("evict m1 --yes --json")).isEqualTo(ExitStatus.FAILED);

        assertThat(RecordJson.parse(Eviction.class, node.out()).mounts()).containsExactly(LOCKING);
    }
}
