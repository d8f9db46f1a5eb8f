package org.mfsha.moosefs.recovery.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.status;
import static org.mfsha.moosefs.recovery.ClientPackets.write;
import static org.mfsha.moosefs.recovery.ClientPackets.writeEnd;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.CHUNK;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.END;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.FILE;
import static org.mfsha.moosefs.recovery.RecoveryFixtures.WRITE;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.recovery.ClientPackets;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.commands.ChunkOperation;
import org.mfsha.moosefs.takeover.commands.ChunkResolution.Undone;

class UndoneWritesTest {
    private final Scenario scenario = new Scenario(Map.of((long) FILE, Set.of(1L)));

    private Scenario.Mount writerAfterUndo(boolean mayExist) {
        scenario.restartWithUndone(List.of(new Undone(new ChunkOperation(CHUNK, 0, FILE, 0, 1, 1), mayExist)));
        Scenario.Mount mount = scenario.reconnect(1);
        scenario.registration(Scenario.FINISHED);
        scenario.advance(20_000);
        return mount;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void endOfWriteFailsInsteadOfConfirmingDiscardedData(boolean mayExist) {
        Scenario.Mount mount = writerAfterUndo(mayExist);
        assertThat(scenario.policy.isRecovered(scenario.now)).isNotEqualTo(mayExist);

        mount.clientSends(writeEnd(1, FILE, CHUNK));

        mount.assertMasterReceived();
        mount.assertClientReceived(status(END, 1, Messages.EIO));
        assertThat(scenario.policy.isRecovered(scenario.now)).isTrue();
    }

    @Test
    void continuationOfWriteFails() {
        Scenario.Mount mount = writerAfterUndo(true);

        mount.clientSends(write(1, FILE, Messages.CONTINUE_OPERATION));

        mount.assertClientReceived(status(WRITE, 1, Messages.EIO));
    }

    @Test
    void mountThatNeverGotTheChunkWritesAsUsual() {
        Scenario.Mount mount = writerAfterUndo(true);

        mount.assertForwarded(write(1, FILE));
        mount.assertDelivered(ClientPackets.chunkLocationReply(WRITE, 1, CHUNK + 1, 2));
        mount.assertForwarded(write(1, FILE, Messages.CONTINUE_OPERATION));

        assertThat(scenario.policy.pendingWork(scenario.now)).noneMatch(work -> work.contains("undone"));
    }

    @Test
    void recoveryEndsWhenAnyWriteHasBeenAborted() {
        writerAfterUndo(true);

        scenario.advance(61_000);

        assertThat(scenario.policy.isRecovered(scenario.now)).isTrue();
    }
}
