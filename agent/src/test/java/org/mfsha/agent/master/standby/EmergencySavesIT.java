package org.mfsha.agent.master.standby;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.core.history.Lineage;
import org.mfsha.linux.NativeFunction;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.node.installation.OfflineRestore.RestorePriority;

/** Offers a real mfsmaster an emergency file, in a private mount so that no other mfsmaster or agent sees it. */
@Tag("moosefs")
final class EmergencySavesIT {
    private static final NativeFunction UNSHARE =
            NativeFunction.bind("unshare", NativeFunction.INT, NativeFunction.INT);
    private static final int CLONE_NEWNS = 0x20000;

    /** mfsmaster searches it like /tmp, which the test needs for its other files. */
    private static final Path DIRECTORY = Path.of("/usr/local/share");

    private static final Path SAVE = DIRECTORY.resolve("metadata.mfs.emergency");
    private static final Path NEWER = DIRECTORY.resolve("newer");

    private PrivateHost host;

    @BeforeEach
    void createHost() throws IOException {
        host = new PrivateHost();
    }

    @AfterEach
    void removeHost() throws IOException {
        host.close();
    }

    @Test
    void keepsButDoesNotLoadExistingFile() throws Exception {
        withNewerMetadata(() -> {
            Files.copy(NEWER, SAVE);

            assertThat(restore(host.launcher()).version()).isEqualTo(2);
            assertThat(DIRECTORY).isDirectoryContaining("glob:" + SAVE + ".*");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"cp", "mv", "ln -s"})
    void restoreFailsIfFileExistsOnlyWhileMfsmasterRuns(String command) throws Exception {
        withNewerMetadata(() -> {
            MasterLauncher launcher =
                    host.launcherWithScript(command + " " + NEWER + " " + SAVE + "; \"$@\"; rm " + SAVE);

            assertThatThrownBy(() -> restore(launcher)).hasMessageContaining("may have loaded " + SAVE);
        });
    }

    @Test
    void standbyIsRejectedIfFileAppearsBriefly() throws Exception {
        withNewerMetadata(() -> {
            MasterLauncher launcher = host.launcherWithScript(
                    "[ $2 = -v ] || { cp " + NEWER + " " + SAVE + "; rm " + SAVE + "; }; exec \"$@\"");
            ReplicaDir replica = host.createReplica();

            assertThatThrownBy(() -> Standby.load(replica, Lineage.EMPTY, host.store(), launcher, _ -> {}))
                    .hasMessageContaining("may have loaded " + SAVE);
        });
    }

    private void withNewerMetadata(PrivateHost.HostAction test) throws Exception {
        host.run(() -> {
            UNSHARE.call(CLONE_NEWNS);
            PrivateHost.execute("mount", "--make-rslave", "/");
            PrivateHost.execute("mount", "-t", "tmpfs", "emergency", DIRECTORY.toString());
            MetadataFile newer = restore(host.launcher(), "1700000000|CREATE(1,forged,1,420,0,0,0,0):2");
            assertThat(newer.version()).isEqualTo(3);
            PrivateHost.execute("install", "-m", "644", newer.path().toString(), NEWER.toString());
            test.run();
        });
    }

    private MetadataFile restore(MasterLauncher launcher, String... entries) throws Exception {
        Path directory = host.createReplica(entries).directory();
        return MetadataFile.open(
                launcher.offlineRestore(RestorePriority.BACKGROUND).run(directory, Duration.ofMinutes(1), () -> true));
    }
}
