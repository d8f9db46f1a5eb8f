package org.mfsha.moosefs.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.takeover.replay.PlaceholderRemoval;
import org.mfsha.moosefs.testing.RealMaster;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;

/** Registers placeholders with a real mfsmaster of MooseFS 4. */
final class PlaceholderChunkserverIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir
    Path home;

    private static PlaceholderChunkserver register(RealMaster master, int number, Optional<String> authCode)
            throws IOException {
        var port = new InetSocketAddress(master.clients().getAddress(), MasterPorts.DEFAULT.chunkservers());
        try (MasterProbe probe = MasterProbe.connect(master.clients(), TIMEOUT)) {
            return PlaceholderChunkserver.register(port, number, probe.version(), authCode, TIMEOUT);
        }
    }

    /** Also asserts that no placeholder counts as a real chunkserver. */
    private static List<Chunkserver> placeholders(RealMaster master) throws IOException {
        try (MasterProbe probe = MasterProbe.connect(master.clients(), TIMEOUT)) {
            ChunkserverList list = probe.chunkservers();
            assertThat(list.servers()).isEmpty();
            return list.placeholders();
        }
    }

    @Test
    void isListedUntilItIsDisconnectedAndRemoved() throws Exception {
        try (RealMaster master = RealMaster.startFresh(home);
                PlaceholderChunkserver first = register(master, 1, Optional.empty());
                PlaceholderChunkserver second = register(master, 2, Optional.empty());
                MasterProbe probe = MasterProbe.connect(master.clients(), TIMEOUT)) {
            first.keepAlive();
            assertThat(placeholders(master))
                    .allMatch(entry -> entry.connected() && entry.disks().hasRegular())
                    .extracting(Chunkserver::endpoint)
                    .containsExactlyInAnyOrder("0.0.0.1:0", "0.0.0.2:0");

            second.disconnect();
            for (Chunkserver entry : placeholders(master)) {
                probe.removeChunkserver(entry.socketAddress());
            }

            assertThat(placeholders(master)).extracting(Chunkserver::endpoint).containsExactly("0.0.0.1:0");
        }
    }

    /** mfsmaster logs a report only if it does not know the chunk. */
    @Test
    void reportOfDamagedCopiesIsExecutedWhenItReturns() throws Exception {
        try (RealMaster master = RealMaster.startFresh(home);
                PlaceholderChunkserver placeholder = register(master, 255, Optional.empty());
                MasterProbe probe = MasterProbe.connect(master.clients(), TIMEOUT)) {
            long before = probe.info().metaVersion();

            placeholder.reportDamaged(List.of(30L, 31L));

            assertThat(probe.info().metaVersion()).isEqualTo(before + 2);
        }
    }

    @Test
    void needsTheRightAuthCode() throws Exception {
        try (RealMaster master = RealMaster.startFresh(home)) {
            master.restartWith("AUTH_CODE = open sesame");

            assertThatThrownBy(() -> register(master, 1, Optional.empty())).hasMessageContaining("AUTH_CODE");
            assertThatThrownBy(() -> register(master, 1, Optional.of("wrong"))).isInstanceOf(IOException.class);
            assertThat(placeholders(master)).isEmpty();
            try (var _ = register(master, 1, Optional.of("open sesame"))) {
                assertThat(placeholders(master)).singleElement().matches(Chunkserver::connected);
            }
        }
    }

    @Test
    void keepsItsOneEntryWhenItsAddressIsRemapped() throws Exception {
        try (RealMaster master = RealMaster.startFresh(home);
                var _ = register(master, 1, Optional.empty())) {
            master.restartWith(
                    "REMAP_BITS = 8\nREMAP_SOURCE_IP_CLASS = 0.0.0.0\nREMAP_DESTINATION_IP_CLASS = 10.0.0.0");

            try (var _ = register(master, 1, Optional.empty())) {
                assertThat(placeholders(master))
                        .extracting(Chunkserver::endpoint)
                        .containsExactly("10.0.0.1:0");
            }
        }
    }

    @Test
    void keepAliveReportsTheEndOfTheConnection() throws Exception {
        try (RealMaster master = RealMaster.startFresh(home);
                PlaceholderChunkserver placeholder = register(master, 1, Optional.empty())) {
            master.kill();

            assertThatThrownBy(placeholder::keepAlive).isInstanceOf(IOException.class);
        }
    }

    @Test
    void mfsmasterLoadsACheckpointFromWhichThePlaceholdersWereRemoved() throws Exception {
        try (RealMaster master = RealMaster.startFresh(home)) {
            register(master, 1, Optional.empty()).disconnect();
            register(master, 2, Optional.empty()).disconnect();
            master.restartWith("");
            assertThat(placeholders(master)).hasSize(2);
            master.stop();

            assertThat(PlaceholderRemoval.apply(master.data().resolve("metadata.mfs")))
                    .isTrue();

            master.startWithoutRestore();
            assertThat(placeholders(master)).isEmpty();
        }
    }
}
