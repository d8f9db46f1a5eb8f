package org.mfsha.node.installation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.takeover.replay.RejectedEntry;

final class MasterOutputTest {
    private static final String STARTED = "mfsmaster daemon initialized properly";

    private static MasterOutput of(String... lines) {
        var output = new MasterOutput();
        List.of(lines).forEach(output::accept);
        return output;
    }

    @Test
    void namesTheRejectedEntryWithoutItsArguments() {
        MasterOutput output = of(
                "mfsmaster[12]: changelog.0.mfs:57: operation (1798|UNLINK(1,secret):9",
                ") error: 32 (Data mismatch)",
                "error applying changelogs - fix changelogs manually or use '-i' flag",
                "error occurred during initialization - exiting");

        assertThat(output.rejectedEntry()).contains(new RejectedEntry(57, "1798|UNLINK", "error: 32 (Data mismatch)"));
        assertThat(output.cause(true))
                .isEqualTo("mfsmaster cannot replay changelog entry 57 (UNLINK, error: 32 (Data mismatch))");
    }

    @Test
    void readsOnlyTheEndOfAHugeOutputFile(@TempDir Path directory) throws IOException {
        Path log = Files.writeString(directory.resolve("log"), "x\n".repeat(1 << 20) + "last\n");

        List<String> lines = MasterOutput.lastLines(log);

        assertThat(lines.size()).isLessThan(1 << 19);
        assertThat(lines.getLast()).isEqualTo("last");
    }

    @Test
    void controlCharacterInFileNameDoesNotRevealTheRestOfTheName() {
        assertThat(of("structure error - file 7: a\u0085secret").cause(true)).doesNotContain("secret");
    }

    @Test
    void reportsTheReasonOfAFailedStartAndNotItsConsequences() {
        MasterOutput output = of(
                "no exports defined !!!",
                "init: exports manager failed !!!",
                "error occurred during initialization - exiting",
                "process exited successfully (status:1)");

        assertThat(output.cause(true)).isEqualTo("no exports defined !!!");
    }

    @Test
    void ignoresMessagesInFileNames() {
        MasterOutput output = of(
                STARTED,
                "* currently unavailable file 7: /terminate signal received",
                "changelog.0.mfs:1: version mismatch");

        assertThat(output.isTerminating()).isFalse();
        assertThat(output.rejectedEntry()).isEmpty();
    }

    @Test
    void explainsAFailedHourlySave() {
        MasterOutput output = of(STARTED, "can't store metadata - exiting", "internal terminate request");

        assertThat(output.hasFailed()).isTrue();
        assertThat(output.cause(false)).contains("cannot fork", "vm.overcommit_memory");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "* currently unavailable file 17: SECRET/name",
                "lost MFS change 9: 1700000000|CREATE(1,SECRET error,1,420,0,0,0,0):7",
                "mfsmaster[7]: lost MFS change 9: 1700000000|SETXATTR(7,user.a,\u0085SECRET,0)",
                "structure error - nextchild/prevchild inconsistency (edge: TRASH,SECRET -> 7)",
                "loading edge: 1,SECRET->7 error: child not found",
                "changelog.0.mfs:9: operation (1700000000|UNLINK(1,SECRET):7",
                "changelog.0.mfs:9: unknown entry 'FUTURE(1,SECRET)",
                "desync - operation (1700000000|UNLINK(1,SECRET):7) parse error"
            })
    void omitsFileNameFromCause(String line) {
        for (String first : List.of("", "mfsmaster daemon initialized properly")) {
            var damaged = new MasterOutput();
            damaged.accept(first);
            damaged.accept(line);

            assertThat(List.of(damaged.cause(false), damaged.cause(true)))
                    .noneMatch(cause -> cause.contains("SECRET") || cause.contains("no output"));
        }
    }
}
