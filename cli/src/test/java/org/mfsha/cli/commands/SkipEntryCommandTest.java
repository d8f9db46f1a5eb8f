package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.control.Outcome;

final class SkipEntryCommandTest {
    @TempDir
    private Path directory;

    @AutoClose
    private MockNode node;

    @BeforeEach
    void start() throws Exception {
        node = MockNode.witness(directory);
        node.operations.add(Api.SKIP_ENTRY, (request, _) -> Outcome.of("skipped " + request.version()));
    }

    @Test
    void skipsLaterEntriesOnlyOnRequestAndUntilTheStandbyHasLoaded() {
        var states = new ConcurrentLinkedQueue<>(List.of(
                new Api.SkipState(Optional.empty(), true),
                new Api.SkipState(Optional.of("skipped 9"), true),
                new Api.SkipState(Optional.empty(), false)));
        node.operations.add(Api.SKIP_NEXT_ENTRY, (_, _) -> states.remove());

        assertThat(node.run("skip-entry 7")).isZero();
        assertThat(states).hasSize(3);

        assertThat(node.run("skip-entry 7 --all")).isZero();
        assertThat(node.out().lines()).containsExactly("skipped 7", "skipped 9", "Skipped 2 in total.");
    }

    @Test
    void discardsAtMostAHundredEntries() {
        var later = new AtomicInteger();
        node.operations.add(
                Api.SKIP_NEXT_ENTRY, (_, _) -> new Api.SkipState(Optional.of("" + later.incrementAndGet()), true));

        assertThat(node.run("skip-entry 7 --all")).isEqualTo(ExitStatus.FAILED);

        assertThat(later).hasValue(99);
    }
}
