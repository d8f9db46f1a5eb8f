package org.mfsha.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.system.Commands;

/** Tests which files {@code scripts/check-python} passes to the real ruff and mypy. */
final class CheckPythonIT {
    private static final Path ROOT = Path.of(System.getProperty("mfsha.root"));
    private static final String EXEMPT_LIST = ".ci/unchecked-python.txt";
    private static final String UNUSED_IMPORT = "import os\n";
    private static final String UNTYPED = "def twice(value):\n    return 2 * value\n";

    @TempDir
    private Path directory;

    @BeforeEach
    void exemptNothing() throws IOException {
        write(EXEMPT_LIST, "");
    }

    @Test
    void reportsFindingsOfRuffInTestsAndOfMypyInProgramsWithoutASuffix() throws Exception {
        write("lab/src/test/resources/job.py", UNUSED_IMPORT);
        write("scripts/tool", "#!/usr/bin/env python3\n" + UNTYPED);

        Commands.Result result = check();

        assertThat(result.exit()).isOne();
        assertThat(result.output()).containsPattern("job.py:1:.*F401").containsPattern("tool:2:.*no-untyped-def");
    }

    @Test
    void acceptsExemptFilesTheirCallersAndTestsWithoutTypes() throws Exception {
        write(EXEMPT_LIST, "# A comment.\nscripts/testrun/__init__.py\n");
        write("scripts/testrun/__init__.py", UNUSED_IMPORT + UNTYPED);
        write("scripts/caller.py", "from testrun import twice\n\nprint(twice(1))\n");
        write("lab/src/test/resources/job.py", UNTYPED);
        write("build/generated.py", UNUSED_IMPORT);

        assertThat(check()).isEqualTo(new Commands.Result(0, ""));
    }

    @Test
    void rejectsUnformattedFile() throws Exception {
        write("tests/job.py", "print( 1 )\n");

        assertThat(check().exit()).isOne();
    }

    /** A new file at that path would otherwise be exempt. */
    @Test
    void rejectsExemptionOfMissingFile() throws Exception {
        write(EXEMPT_LIST, "scripts/removed.py\n");

        assertThat(check().output()).contains("no longer exist", "scripts/removed.py");
    }

    private Commands.Result check() throws IOException, InterruptedException {
        return Commands.tryRun(List.of(ROOT + "/scripts/check-python", "--root", directory.toString()));
    }

    private void write(String name, String content) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, content);
    }
}
