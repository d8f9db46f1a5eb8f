package org.mfsha.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.agent.master.standby.PrivateHost;

/** Reads the paths from the process of a real mfsmaster. */
@Tag("moosefs")
final class RunningMasterIT {
    @ParameterizedTest
    @CsvSource({"old, 1", "replicas/000001, 0"})
    void findsTheFilesOfTheMasterButNotOfAReplica(String name, int count) throws Exception {
        try (var host = new PrivateHost()) {
            host.run(() -> {
                Path directory = host.store().runDirectory().resolve(name);
                host.startUnmanagedMaster(directory);

                assertThat(RunningMaster.all())
                        .hasSize(count)
                        .allSatisfy(master -> assertThat(master)
                                .returns(true, RunningMaster::isTrusted)
                                .returns(directory, RunningMaster::dataPath)
                                .returns(directory.resolve("mfsmaster.cfg"), RunningMaster::cfg)
                                .returns(Path.of("/etc/mfs"), RunningMaster::builtInDirectory)
                                .matches(found -> found.program().endsWith("sbin/mfsmaster")));
            });
        }
    }

    @Test
    void hugeProgramOfAnotherUserIsUntrustedAndNoError() throws Exception {
        try (var host = new PrivateHost()) {
            host.run(() -> {
                Path directory =
                        Files.createDirectories(host.store().runDirectory().resolve("old"));
                Path program = Files.copy(host.config().master().program(), directory.resolve("mfsmaster"));
                Files.write(program, new byte[40 << 20], StandardOpenOption.APPEND);
                Files.setAttribute(program, "unix:uid", 1234);
                host.startUnmanagedMaster(directory, program);

                assertThat(RunningMaster.all()).singleElement().returns(false, RunningMaster::isTrusted);
            });
        }
    }
}
