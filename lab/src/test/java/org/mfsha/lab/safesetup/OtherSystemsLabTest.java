package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.system.Commands;

/**
 * Installs each package format on freshly installed systems: the oldest Debian release that is still available, and the
 * current one.
 */
@RequiresLab
@Tag("long")
@Timeout(1_200)
class OtherSystemsLabTest {
    private static final Path ROOT = Path.of(System.getProperty("mfsha.root"));

    @ParameterizedTest
    @CsvSource({"bullseye, deb", "bullseye, rpm", "bullseye, tar.xz", "trixie, deb", "trixie, rpm", "trixie, tar.xz"})
    void witnessStartsAndCandidateBecomesLeader(String release, String format) throws Exception {
        assumeTrue(isInstalled("debootstrap"), "debootstrap is not installed: run scripts/setup --packages");
        assumeTrue(
                PackageFile.isBuilt(".tar.xz"),
                "the packages for other systems have not been built: run make packages");
        String script = readResource("first-start");
        Process process = new ProcessBuilder(List.of(
                        ROOT.resolve("scripts/fresh-debian").toString(),
                        release,
                        "sh",
                        "-c",
                        script,
                        "first-start",
                        format))
                .redirectInput(PackageFile.built("." + format).toFile())
                .redirectErrorStream(true)
                .start();

        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        assertThat(output).contains("the agent has not been started", "w1 (here)", "10.77.0.100/24 on m1");
    }

    private static boolean isInstalled(String program) throws IOException, InterruptedException {
        return Commands.tryRun(List.of("which", program)).exit() == 0;
    }

    private static String readResource(String resource) throws IOException {
        return Files.readString(
                ROOT.resolve("lab/src/test/resources/org/mfsha/lab/safesetup").resolve(resource));
    }
}
