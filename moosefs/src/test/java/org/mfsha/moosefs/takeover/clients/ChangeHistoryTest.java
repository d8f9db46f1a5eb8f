package org.mfsha.moosefs.takeover.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.clients.Effect.Append;
import org.mfsha.moosefs.takeover.clients.Effect.Exchange;
import org.mfsha.moosefs.takeover.clients.Effect.Name;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.testing.TestMetadataFiles;

final class ChangeHistoryTest {
    @AutoClose
    private TakeoverEntries planner;

    private long seconds = 1_000;

    @BeforeEach
    void load(@TempDir Path directory) throws IOException {
        Path file = TestMetadataFiles.write(
                directory.resolve("base"), 10, 7, Map.of("SESS 1.6", TestMetadataFiles.sessions()));
        planner = TakeoverEntries.from(MetadataFile.open(file), seconds);
        log("IDLE()");
    }

    private void log(String... texts) throws IOException {
        for (String text : texts) {
            planner.accept(new ChangelogEntry(planner.nextVersion(), seconds + "|" + text));
        }
    }

    private void serve(int duration) throws IOException {
        for (int i = 0; i < duration; i++) {
            seconds++;
            log("IDLE()");
        }
    }

    private UnansweredChanges changes() {
        return planner.plan(planner.nextVersion(), seconds, LostTail.NONE)
                .inherited()
                .changes();
    }

    @Test
    void keepsChangesForThirtySecondsOfServiceAcrossAnOutage() throws IOException {
        log("MOVE(4,a%2Cb,5,c,1):0", "APPEND(7,8,0,0)", "UNLINK(4,x):9");
        seconds += 600;
        serve(29);
        assertThat(changes().unrecorded())
                .containsOnly(new Exchange(new Name(4, "a,b"), new Name(5, "c")), new Append(7, 8));

        serve(1);
        assertThat(changes().unrecorded()).isEmpty();
    }

    @Test
    void keepsAnExchangeThatAnUnknownEntryFollows() throws IOException {
        log("MOVE(4,a,5,c,1):0", "OF_A_LATER_MOOSEFS(1)");

        assertThat(changes().unrecorded()).containsOnly(new Exchange(new Name(4, "a"), new Name(5, "c")));
    }

    @Test
    void listsTheDirectoryThatEachSessionHasMounted() throws IOException {
        log("SESADD(#1,1):1", "SESADD(#1,9):2");

        assertThat(changes().roots()).isEqualTo(Map.of(1L, 1L, 2L, 9L));
    }
}
