package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.master.standby.PrivateHost;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.StartupTimer;

final class MasterLauncherIT {
    @Test
    void doublesInodeReuseDelayUntilReuseIsAllowed() throws Exception {
        try (PrivateHost host = new PrivateHost()) {
            Path replicaDir = host.store().nextReplicaDir();
            Path data = replicaDir.getParent().getParent();
            Path derived = new RunFiles(data.resolve("run")).configuration(replicaDir);
            Files.writeString(
                    data.resolveSibling("mfsmaster.cfg"), "INODE_REUSE_DELAY = 1h30m10s\n", StandardOpenOption.APPEND);

            host.launcher().allowReplication(replicaDir);
            assertThat(MasterConfigFile.read(derived).value("INODE_REUSE_DELAY"))
                    .contains("10820");
            assertThat(host.launcher().overrideDuration(StartupTimer.INODE_REUSE))
                    .hasSeconds(5410);

            host.launcher().endOverride(StartupTimer.INODE_REUSE, replicaDir);
            assertThat(MasterConfigFile.read(derived).value("INODE_REUSE_DELAY"))
                    .contains("1h30m10s");
        }
    }

    @Test
    void keepsSessionsAndChunkserversUntilTheirOverridesEnd() throws Exception {
        try (PrivateHost host = new PrivateHost()) {
            Path replicaDir = host.store().nextReplicaDir();
            Path data = replicaDir.getParent().getParent();
            Path derived = new RunFiles(data.resolve("run")).configuration(replicaDir);
            Files.writeString(
                    data.resolveSibling("mfsmaster.cfg"),
                    "SESSION_SUSTAIN_TIME = 60\nCS_DAYS_TO_REMOVE_UNUSED = 1\n",
                    StandardOpenOption.APPEND);

            host.launcher().allowReplication(replicaDir);
            assertThat(MasterConfigFile.read(derived).values())
                    .containsEntry("SESSION_SUSTAIN_TIME", "604800")
                    .containsEntry("CS_DAYS_TO_REMOVE_UNUSED", "0");
            assertThat(host.launcher().overrideDuration(StartupTimer.CHUNKSERVER_REMOVAL))
                    .hasDays(1);

            host.launcher().endOverride(StartupTimer.SESSION_EXPIRY, replicaDir);
            assertThat(MasterConfigFile.read(derived).values())
                    .containsEntry("SESSION_SUSTAIN_TIME", "60")
                    .containsEntry("CS_DAYS_TO_REMOVE_UNUSED", "0");
        }
    }

    @Test
    void bindsMetaloggerPortToNodeAddressIfOperatorRestrictedIt() throws Exception {
        try (PrivateHost host = new PrivateHost()) {
            Path replicaDir = host.store().nextReplicaDir();
            Path data = replicaDir.getParent().getParent();
            Files.writeString(
                    data.resolveSibling("mfsmaster.cfg"),
                    "MATOML_LISTEN_HOST = 127.0.0.1\n",
                    StandardOpenOption.APPEND);

            host.launcher().allowReplication(replicaDir);

            MasterConfigFile derived =
                    MasterConfigFile.read(new RunFiles(data.resolve("run")).configuration(replicaDir));
            assertThat(derived.value(MasterConfigFile.METALOGGERS_HOST)).contains("10.0.0.1");
        }
    }
}
