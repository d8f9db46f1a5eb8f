package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.agent.master.standby.PrivateHost;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterUser;
import org.mfsha.node.installation.InterposerProbe;
import org.mfsha.node.installation.InterposerProbe.Failure;
import org.mfsha.node.testing.Await;

/** Runs the self-test with a real mfsmaster, whose calls are diverted by scripts and by further preloaded libraries. */
final class InterposerProbeIT {
    private static final Path MFSMASTER =
            Path.of(System.getenv().getOrDefault("MFSHA_MOOSEFS", "/"), "usr/sbin/mfsmaster");

    @TempDir
    Path directory;

    @BeforeEach
    void admitMastersUser() throws IOException {
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    @AfterEach
    void leavesNoFileAndNoProcess() {
        assertThat(directory.resolve("run")).doesNotExist();
        Await.until(
                "the exit of all processes",
                () -> ProcessHandle.allProcesses()
                        .flatMap(process -> process.info().commandLine().stream())
                        .noneMatch(line -> line.contains(directory.toString())));
    }

    @Test
    @Tag("moosefs")
    void passesWithPackagedMaster() throws Exception {
        assertThat(probe(MFSMASTER)).isEmpty();
    }

    @Test
    void passesWithScriptThatKeepsTheEnvironment() throws Exception {
        assertThat(probeAfter("/bin/true")).isEmpty();
    }

    /** On a busy host, a child of the script keeps the script's connection open until that child first runs. */
    @Test
    void passesIfTheScriptsOwnConnectionToTheAgentIsStillOpen() throws Exception {
        String keepOpen = "for fd in 3 4 5 6; do [ -S /proc/$$/fd/$fd ] && eval \"exec 9<&$fd\"; done";

        assertThat(probeAfter(keepOpen + "; [ -S /proc/$$/fd/9 ] || exit 1")).isEmpty();
    }

    /** The capability lets the user read the libraries of a checkout below /root, as it can read installed ones. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "unset LD_PRELOAD",
                "set -- setpriv --reuid mfs --regid mfs --clear-groups"
                        + " --inh-caps +dac_read_search --ambient-caps +dac_read_search \"$@\""
            })
    void blamesScriptThatDropsTheLibraryOrThePrivileges(String command) throws Exception {
        assertFails(probeAfter(command), "drops LD_PRELOAD or root's privileges", "dynamically linked");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void blamesLibraryThatIsMissingOrDamaged(boolean exists) throws Exception {
        Path library = directory.resolve("libmfsha-interposer.so");
        if (exists) {
            Files.writeString(library, "damaged");
        }

        assertFails(probeAfter("LD_PRELOAD=" + library), "is missing or cannot be loaded", "reinstall mfsha");
    }

    /** The types are those of the replies to the client and to the chunkserver. */
    @ParameterizedTest
    @ValueSource(ints = {11, 104})
    void failsIfOneKindOfReplyBypassesTheLibrary(int type) throws Exception {
        Optional<Failure> failure = probeWithLibrary("""
                ssize_t writev(int fd, const struct iovec *parts, int count) {
                    if (((char *) parts->iov_base)[3] == %d) {
                        return write(fd, parts->iov_base, parts->iov_len);
                    }
                    return ((typeof(writev) *) dlsym(RTLD_NEXT, "writev"))(fd, parts, count);
                }
                """.formatted(type));

        assertFails(failure, "sends its replies through other calls", "standard build");
    }

    @Test
    void failsIfChangelogBypassesTheLibrary() throws Exception {
        Optional<Failure> failure = probeWithLibrary("""
                void *_IO_fopen(const char *name, const char *mode);
                void *fopen(const char *name, const char *mode) { return _IO_fopen(name, mode); }
                void *fopen64(const char *name, const char *mode) { return _IO_fopen(name, mode); }
                """);

        assertFails(failure, "writes its changelog through other calls", "standard build");
    }

    @Test
    void failsIfMasterCrashesOnlyWithTheLibrary() throws Exception {
        assertFails(probeAfter("[ -z \"$LD_PRELOAD\" ] || kill -KILL $$"), "exited with status 137", "standard build");
    }

    /** The library is loaded, but the C library's functions take precedence over it. */
    @Test
    @Tag("long")
    void failsIfMainLoopBypassesTheLibrary() throws Exception {
        assertFails(probeAfter("export LD_PRELOAD=libc.so.6:$LD_PRELOAD"), "did not call poll", "standard build");
    }

    /** A process that gets no CPU time is always runnable, like this loop. */
    @Test
    @Tag("long")
    void isInconclusiveIfHostIsOverloadedOnlyDuringTheRunsWithTheLibrary() {
        assertThatThrownBy(() -> probeAfter("while [ -n \"$LD_PRELOAD\" ]; do :; done"))
                .hasMessageContaining("too slow on this host");
    }

    @Test
    void passesIfOnlyTheFirstStartFails() throws Exception {
        assertThat(probeAfter("! mkdir \"$0.started\" || exit 1")).isEmpty();
    }

    @Test
    void isInconclusiveIfMasterAlsoFailsWithoutTheLibrary() {
        assertThatThrownBy(() -> probeAfter("echo \"can't listen\"; exit 1"))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll("could not run an empty mfsmaster", "can't listen");
    }

    @ParameterizedTest
    @Tag("long")
    @CsvSource({"unfortified,", "static, linked statically", "without-writev, sends its replies through other calls"})
    void judgesBuildsFromSource(String build, String cause) throws Exception {
        Path program = Path.of(System.getProperty("mfsha.root"), "build/mfsmasters", build);
        assertThat(program).as("a result of scripts/build-mfsmasters").isExecutable();

        Optional<Failure> failure = probe(program);

        if (cause == null) {
            assertThat(failure).isEmpty();
        } else {
            assertThat(failure.orElseThrow().cause()).contains(cause);
        }
    }

    private static void assertFails(Optional<Failure> failure, String cause, String remedy) {
        assertThat(failure).hasValueSatisfying(found -> {
            assertThat(found.cause()).contains(cause);
            assertThat(found.remedy()).contains(remedy);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"true", "unset LD_PRELOAD"})
    void blamesScriptWithoutExec(String command) throws Exception {
        assertThat(probeAfter(command + "; \"$@\"; exit")).contains(Failure.NO_EXEC);
    }

    private Optional<Failure> probe(Path program) throws Exception {
        return new InterposerProbe(program, MasterUser.of(MasterConfigFile.parse("")), directory.resolve("run")).run();
    }

    /** Tests a script that runs a command and then executes its arguments, which are mfsmaster's command line. */
    private Optional<Failure> probeAfter(String command) throws Exception {
        Path script = directory.resolve("wrapper");
        Files.writeString(script, "#!/bin/sh\nset -- " + MFSMASTER + " \"$@\"\n" + command + "\nexec \"$@\"\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
        return probe(script);
    }

    /** Tests an mfsmaster in which the given C functions take precedence over those of the interposer. */
    private Optional<Failure> probeWithLibrary(String functions) throws Exception {
        String headers = "#define _GNU_SOURCE\n#include <dlfcn.h>\n#include <sys/uio.h>\n#include <unistd.h>\n";
        Path source = Files.writeString(directory.resolve("diversion.c"), headers + functions);
        Path library = directory.resolve("diversion.so");
        PrivateHost.execute("cc", "-w", "-shared", "-fPIC", "-o", library.toString(), source.toString());
        return probeAfter("export LD_PRELOAD=" + library + ":$LD_PRELOAD");
    }
}
