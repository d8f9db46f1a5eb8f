package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.master.InterposerVerdict.SelfTest;
import org.mfsha.node.installation.InterposerProbe.Failure;
import org.mfsha.node.installation.MasterProgram;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

final class InterposerVerdictTest {
    private static final Failure FAILURE = new Failure("other calls", "replace it");
    private static final SelfTest PASSES = Optional::empty;
    private static final SelfTest FAILS = () -> Optional.of(FAILURE);
    private static final SelfTest INCONCLUSIVE = () -> {
        throw new IOException("port in use");
    };

    /** The results of the expected self-tests. A further one throws an exception. */
    private final Queue<SelfTest> results = new ArrayDeque<>();

    private Path program;
    private InterposerVerdict verdict;

    @BeforeEach
    void create(@TempDir Path directory) throws IOException {
        program = Files.writeString(directory.resolve("mfsmaster"), "old");
        verdict = new InterposerVerdict(
                new MasterProgram(program), () -> results.remove().run());
    }

    @Test
    void testsEachProgramOnce() throws Exception {
        results.addAll(List.of(FAILS, PASSES));
        assertThat(verdict.failure()).contains(FAILURE);
        assertThat(verdict.failure()).contains(FAILURE);

        Files.writeString(program, "upgraded");

        assertThat(verdict.failure()).isEmpty();
        assertThat(verdict.failure()).isEmpty();
        assertThat(verdict.problem()).isEmpty();
    }

    @Test
    void testsANewProgramBeforeAnyMasterIsStartedWithIt() throws Exception {
        results.addAll(List.of(PASSES, FAILS));
        assertThat(verdict.failure()).isEmpty();
        assertThat(verdict.testIfReplaced()).isFalse();
        assertThat(verdict.acceptsInstalledProgram()).isTrue();

        Files.writeString(program, "incompatible");

        assertThat(verdict.acceptsInstalledProgram()).isFalse();
        assertThat(verdict.testIfReplaced()).isTrue();
        assertThat(verdict.acceptsInstalledProgram()).isFalse();
        assertThat(verdict.latestFailure()).contains(FAILURE);
    }

    @Test
    void libraryIsVerifiedOnlyWhenATestHasPassed() throws Exception {
        results.addAll(List.of(INCONCLUSIVE, FAILS, PASSES));
        assertThat(verdict.failure()).isEmpty();
        BooleanSupplier isVerified = verdict.verification();
        assertThat(isVerified.getAsBoolean()).isFalse();
        assertThat(verdict.acceptsInstalledProgram()).isFalse();

        verdict.test();
        assertThat(isVerified.getAsBoolean()).isFalse();

        verdict.test();
        assertThat(isVerified.getAsBoolean()).isTrue();
    }

    @Test
    void usesLibraryAndReportsInconclusiveTestUntilRepetitionPasses() throws Exception {
        results.addAll(List.of(INCONCLUSIVE, INCONCLUSIVE, PASSES));
        assertThat(verdict.failure()).isEmpty();
        verdict.test();
        assertThat(verdict.problem().orElseThrow().message()).contains("port in use");
        assertThat(verdict.problem()).map(Problem::id).contains(ProblemId.INTERPOSER_UNVERIFIED);

        verdict.test();

        assertThat(verdict.problem()).isEmpty();
    }

    @Test
    void failureLastsOnlyUntilRepetitionPasses() throws Exception {
        results.addAll(List.of(FAILS, INCONCLUSIVE, PASSES));
        assertThat(verdict.failure()).contains(FAILURE);
        verdict.test();
        assertThat(verdict.failure()).contains(FAILURE);
        assertThat(verdict.problem()).isEmpty();
        assertThat(verdict.needsRepetition()).isTrue();

        verdict.test();

        assertThat(verdict.failure()).isEmpty();
        assertThat(verdict.needsRepetition()).isFalse();
    }

    @Test
    void keepsReportingIfRepetitionFails() throws Exception {
        results.addAll(List.of(INCONCLUSIVE, FAILS, FAILS));
        assertThat(verdict.failure()).isEmpty();

        verdict.test();
        verdict.test();

        assertThat(verdict.latestFailure()).contains(FAILURE);
        assertThat(verdict.failure()).contains(FAILURE);
    }
}
