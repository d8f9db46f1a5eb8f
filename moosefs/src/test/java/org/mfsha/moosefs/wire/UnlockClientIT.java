package org.mfsha.moosefs.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.config.ExportTable;
import org.mfsha.moosefs.testing.RealMaster;

/** Runs the client against a real mfsmaster without the interposer. */
final class UnlockClientIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String EXPORTS = "* / ro\n* . rw\n* /missing rw\n* / rw,password=secret\n";

    private static UnlockClient open(RealMaster master, MooseVersion version, ExportTable.Request request)
            throws IOException {
        TcpConnection connection = TcpConnection.openLocally(master.clients(), TIMEOUT);
        return UnlockClient.open(connection, version, request.directory(), request.password(), TIMEOUT);
    }

    @Test
    void sessionUnderAWritableExportIsNoMountAndChangesNothingWithoutTheInterposer(@TempDir Path home)
            throws Exception {
        try (RealMaster master = RealMaster.startFresh(home, "", EXPORTS);
                MasterProbe probe = MasterProbe.connect(master.clients(), TIMEOUT)) {
            MooseVersion version = probe.version();
            List<ExportTable.Request> requests = ExportTable.parse(EXPORTS).requestsForWriting(version.toWire());
            assertThat(requests).extracting(ExportTable.Request::directory).containsExactly("/missing", "/");
            assertThatThrownBy(() -> open(master, version, requests.getFirst()))
                    .isInstanceOf(RootSession.RefusedException.class);

            try (UnlockClient client = open(master, version, requests.getLast())) {
                long before = probe.info().metaVersion();

                client.unlock(Map.of(30L, 7L));

                assertThat(probe.info().metaVersion()).isEqualTo(before);
                assertThat(probe.sessions().sessions()).isEmpty();
            }
        }
    }
}
