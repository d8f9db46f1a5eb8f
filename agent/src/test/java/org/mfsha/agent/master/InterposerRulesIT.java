package org.mfsha.agent.master;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.linux.net.Interposer;

/** Tests the interposer's rules for queries, opens and reply records with a real master whose standby is cut off. */
@Tag("moosefs")
final class InterposerRulesIT {
    @Test
    void earlyAnswersEqualThoseOfTheAcknowledgedState() throws Exception {
        InterposedMaster.run(Interposer.LIBRARY, master -> QueryTrial.run(master, 6));
    }

    @Test
    void takeoverKeepsEveryFileOpenWhoseOpenWasAnsweredEarly() throws Exception {
        InterposedMaster.run(Interposer.LIBRARY, OpenTrial::run);
    }

    @Test
    void standbyReceivesTheReplyToEachChangeOfANameBeforeItsEntry() throws Exception {
        InterposedMaster.run(Interposer.LIBRARY, RecordTrial::run);
    }
}
