package org.mfsha.linux.guard;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the flags with which the programs that run as root were linked. */
class HardeningIT {
    @ParameterizedTest
    @ValueSource(strings = {"mfsha-guard", "mfsha-hook-client"})
    void programIsStaticButPositionIndependentWithReadOnlyRelocationsAndNoExecutableStack(String name)
            throws Exception {
        Path program = Path.of(System.getProperty("mfsha.root"), "build/native", name);
        var readelf = new ProcessBuilder("readelf", "--wide", "--file-header", "--program-headers", program.toString());
        readelf.environment().put("LC_ALL", "C");

        assertThat(new String(readelf.start().getInputStream().readAllBytes(), StandardCharsets.US_ASCII))
                .containsPattern("Type: +DYN")
                .contains("GNU_RELRO")
                .containsPattern("GNU_STACK.* RW ")
                .doesNotContain("INTERP");
    }
}
