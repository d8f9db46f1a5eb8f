package org.mfsha.agent.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.storage.IncarnationNumber;
import org.mfsha.node.storage.VoterStateFile;

final class StartMonitorTest {
    @Test
    void reportsLostVoterStateFromTheSecondCheckUntilItIsBack(@TempDir Path directory) throws Exception {
        Path key = directory.resolve("mfsha.key");
        KeyFile.create(key, new SecureRandom());
        var monitor =
                new StartMonitor(Files.writeString(directory.resolve("mfsha.cfg"), """
                NODE_NAME = w1
                CANDIDATES = m1@127.0.0.2, m2@127.0.0.3
                WITNESSES = w1@127.0.0.1
                KEY_FILE = %s
                DATA_PATH = %s
                """.formatted(key, directory)));
        IncarnationNumber.next(directory);

        monitor.check();
        assertThat(monitor.problems()).isEmpty();
        monitor.check();
        assertThat(monitor.problems()).map(Problem::id).containsExactly(ProblemId.START_BLOCKED);
        assertThat(monitor.problems().getFirst().summary()).contains("the voter state file is missing");

        VoterStateFile.in(directory).save(VoterState.INITIAL);
        monitor.check();
        assertThat(monitor.problems()).isEmpty();
    }
}
