package org.mfsha.linux.guard;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.module.ModuleDescriptor.Version;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks how the programs that run as root, and the library that runs in mfsmaster's process, were linked. */
class HardeningIT {
    private static final Path ROOT = Path.of(System.getProperty("mfsha.root"));
    private static final String INTERPOSER = "libmfsha-interposer.so";

    @ParameterizedTest
    @ValueSource(strings = {"mfsha-guard", "mfsha-hook-client"})
    void programIsStaticButPositionIndependentWithReadOnlyRelocationsAndNoExecutableStack(String name)
            throws Exception {
        assertThat(readelf(name, "--file-header", "--program-headers"))
                .containsPattern("Type: +DYN")
                .contains("GNU_RELRO")
                .containsPattern("GNU_STACK.* RW ")
                .doesNotContain("INTERP");
    }

    @Test
    void interposerHasReadOnlyRelocationsAndNoExecutableStackAndNeedsOnlyGlibc() throws Exception {
        String headers = readelf(INTERPOSER, "--program-headers", "--dynamic");

        assertThat(headers).contains("GNU_RELRO", "BIND_NOW").containsPattern("GNU_STACK.* RW ");
        assertThat(findAll("NEEDED.*\\[(.*)]", headers))
                .contains("libc.so.6")
                .allMatch(library -> library.equals("libc.so.6") || library.startsWith("ld-linux"));
    }

    @Test
    void interposerExportsOnlyTheFunctionsThatItReplaces() throws Exception {
        assertThat(findAll("(?:GLOBAL|WEAK) +\\w+ +\\d+ (\\w+)", readelf(INTERPOSER, "--dyn-syms")))
                .containsExactlyInAnyOrder(
                        "openlog",
                        "syslog",
                        "__syslog_chk",
                        "bind",
                        "listen",
                        "gettimeofday",
                        "time",
                        "accept",
                        "getpeername",
                        "close",
                        "writev",
                        "read",
                        "poll",
                        "__poll_chk",
                        "fopen",
                        "fopen64",
                        "fileno");
    }

    @Test
    void interposerImportsNoAllocatorThreadOrDynamicLoader() throws Exception {
        assertThat(findAll(" UND (\\w+)", readelf(INTERPOSER, "--dyn-syms")))
                .contains("syscall")
                .noneMatch(name -> name.matches(".*alloc.*|.*memalign|free|strn?dup|pthread_.*|thrd_.*|clone|dl.*"));
    }

    @ParameterizedTest
    @ValueSource(strings = {INTERPOSER, "libmfsha-synchronous.so"})
    void libraryLoadsWithTheOldestSupportedGlibc(String name) throws Exception {
        String oldest = findAll("OLDEST_GLIBC=([\\d.]+)", Files.readString(ROOT.resolve("packaging/build")))
                .getFirst();

        assertThat(findAll("Name: GLIBC_(\\S+)", readelf(name, "--version-info")))
                .isNotEmpty()
                .allSatisfy(needed -> assertThat(Version.parse(needed)).isLessThanOrEqualTo(Version.parse(oldest)));
    }

    private static List<String> findAll(String pattern, String text) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private static String readelf(String name, String... options) throws IOException {
        var command = new ArrayList<>(List.of("readelf", "--wide", ROOT + "/build/native/" + name));
        command.addAll(List.of(options));
        var readelf = new ProcessBuilder(command);
        readelf.environment().put("LC_ALL", "C");
        return new String(readelf.start().getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    }
}
