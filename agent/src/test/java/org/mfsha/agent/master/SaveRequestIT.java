package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.master.standby.PrivateHost;
import org.mfsha.moosefs.wire.Route;
import org.mfsha.node.installation.SaveRequest;

/** Tests save requests against a real mfsmaster of a new installation that has never saved its metadata. */
@Tag("moosefs")
@Timeout(60)
class SaveRequestIT {
    private static final InetSocketAddress MASTER = new InetSocketAddress(InetAddress.getLoopbackAddress(), 9419);

    @AutoClose
    private PrivateHost host;

    @BeforeEach
    void startMaster() throws Exception {
        host = new PrivateHost();
        host.run(() -> {
            Path directory = Files.createDirectories(host.store().runDirectory().resolve("new"));
            Files.writeString(directory.resolve("metadata.mfs"), "MFSM NEW");
            host.launcher().ownership().apply(directory);
            host.launcher().ownership().apply(directory.resolve("metadata.mfs"));
            host.startUnmanagedMaster(directory);
        });
    }

    @Test
    void mooseFs4MasterSavesOnRequest() throws Exception {
        assumeTrue(host.launcher().saveRequest().isSupported(), "MooseFS 3 does not support save requests");
        host.run(() -> assertThat(host.launcher().saveRequest().await(1, Route.to(MASTER), () -> true))
                .hasValueSatisfying(saved -> assertThat(saved.metadataId()).isNotZero()));
    }

    @Test
    void findsNoCheckpointIfMasterNeverSavedAndMfssupervisorIsMissing(@TempDir Path directory) throws Exception {
        var unsupported = new SaveRequest(directory.resolve("mfsmaster"));
        host.run(() ->
                assertThat(unsupported.await(1, Route.to(MASTER), () -> true)).isEmpty());
    }

    @Test
    void findsNoCheckpointIfMasterNeverSavedAndSaveRequestFails(@TempDir Path directory) throws Exception {
        Path failingSupervisor =
                Files.writeString(directory.resolve("mfssupervisor"), "#!/bin/sh\necho socket read error\nexit 1\n");
        Files.setPosixFilePermissions(failingSupervisor, PosixFilePermissions.fromString("rwx------"));
        var request = new SaveRequest(directory.resolve("mfsmaster"));
        host.run(
                () -> assertThat(request.await(1, Route.to(MASTER), () -> true)).isEmpty());
    }
}
