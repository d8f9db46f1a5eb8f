package org.mfsha.node.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.wire.AppendReservations;

class FinalDrainFileTest {
    private static final FinalDrain DRAIN = new FinalDrain(new Position(5, 9000), Set.of(3L, 12L));

    @TempDir
    private Path data;

    @Test
    void keepsDrainOfLatestEpochAcrossRestart() throws IOException {
        var file = new FinalDrainFile(data);
        file.store(DRAIN);
        file.store(new FinalDrain(new Position(4, 9999), Set.of()));

        assertThat(new FinalDrainFile(data).latest()).contains(DRAIN);
    }

    @Test
    void damagedFileProvesNothing() throws IOException {
        new FinalDrainFile(data).store(DRAIN);
        Path file = data.resolve("final-drain");
        Files.writeString(file, Files.readString(file).replace("9000", "8000"));

        assertThat(new FinalDrainFile(data).latest()).isEmpty();
    }

    @Test
    void noSessionIsSettledIfAnAppendWasUnfinished() {
        var reservations = new AppendReservations(
                Set.of(3L),
                List.of(new AppendReservations.Reserved(7, 10, 20)),
                Optional.of(new AppendReservations.Session(3, Inet4Address.ofLiteral("10.77.0.21"))));

        assertThat(FinalDrain.of(DRAIN.end(), reservations).settledSessions()).isEmpty();
        assertThat(FinalDrain.of(DRAIN.end(), DRAIN.reservations())).isEqualTo(DRAIN);
    }
}
