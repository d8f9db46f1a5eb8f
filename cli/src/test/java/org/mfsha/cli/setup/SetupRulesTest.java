package org.mfsha.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.cli.setup.SetupRules.Fact;
import org.mfsha.node.config.TestConfig;

final class SetupRulesTest {
    private static List<String> obstacles(String facts) {
        return SetupRules.obstacles(
                TestConfig.ofCandidate("a", "127.0.0.1").build(),
                Stream.of(facts.split(" ", -1)).map(Fact::valueOf).collect(Collectors.toSet()));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "FIRST",
                "FIRST HAS_METADATA",
                "FIRST MASTER_RUNS HAS_METADATA VIRTUAL_IP_AT_BOOT ADOPTION_PENDING"
            })
    void acceptsHost(String facts) {
        assertThat(obstacles(facts)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "NO_SYSTEMD, systemd is not running",
        "WRONG_HOST, does not have the address",
        "OLD_STATE, another cluster",
        "MASTER_RUNS HAS_METADATA, an mfsmaster is running",
        "HAS_METADATA, has MooseFS metadata",
        "VIRTUAL_IP_AT_BOOT, assigns the virtual IP",
        "FIRST HAS_METADATA VIRTUAL_IP_AT_BOOT, or start mfsmaster",
        "FIRST NAME_IS_SERVED, on its host",
        "FIRST NAME_IS_SERVED HAS_METADATA, on its host",
        "FIRST OUTDATED_METADATA, is outdated",
        "FIRST ADOPTION_PENDING VIRTUAL_IP_AT_BOOT, is not running"
    })
    void refusesHostWithOneReason(String facts, String reason) {
        assertThat(obstacles(facts)).singleElement().asString().contains(reason);
    }

    @Test
    void requiresSameMooseFsVersionOnlyOnCandidates() {
        Optional<String> version = Optional.of("4.57.5");
        assertThat(SetupRules.versionObstacle(version, version)).isEmpty();
        assertThat(SetupRules.versionObstacle(version, Optional.empty())).isEmpty();
        assertThat(SetupRules.versionObstacle(version, Optional.of("4.59.2"))).isPresent();
    }

    @Test
    void namesTheDirectoriesThatTheSandboxProtects() {
        List<Path> directories = Stream.of("/etc/mfs", "/opt/mfs/var", "/usr/local/var/mfs", "/usr/local/mfs/etc")
                .map(Path::of)
                .toList();

        assertThat(SetupRules.sandboxObstacle("mfsha", "/etc/mfs -/usr/local/var", directories)
                        .orElseThrow())
                .endsWith("`ReadWritePaths=-/usr/local/mfs/etc`");
        assertThat(SetupRules.sandboxObstacle("mfsha", "/etc/mfs -/usr/local", directories))
                .isEmpty();
    }
}
