package org.mfsha.moosefs.recovery.resends;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.moosefs.recovery.ClientPackets.appendChunks;
import static org.mfsha.moosefs.recovery.ClientPackets.lookup;
import static org.mfsha.moosefs.recovery.ClientPackets.lookupReply;
import static org.mfsha.moosefs.recovery.ClientPackets.onName;
import static org.mfsha.moosefs.recovery.ClientPackets.onSourceAndName;
import static org.mfsha.moosefs.recovery.ClientPackets.rename;
import static org.mfsha.moosefs.recovery.ClientPackets.status;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.recovery.ClientPackets;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.Scenario.Mount;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.testing.TestMetadataFiles;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ReplyRecord;

/** Tests reply records from the changelog to the proxy. Both sessions have mounted the directory with inode 9. */
final class RecordedRepliesTest {
    private static final int ENOENT = 3;
    private static final String CREATED = "CREATE(9,a,2,493,0,0,0,0):20";
    private static final String REMOVED = "UNLINK(9,a):20";
    private static final String COPIED = "SNAPSHOT(5,9,a,0,0,0,[0],0):20,0,0,0,0,1";
    private static final Packet MKDIR = onName(418, 1, "a");
    private static final Packet RMDIR = onName(422, 1, "a");

    private final ReplyRecords records = new ReplyRecords();

    @AutoClose
    private TakeoverEntries planner;

    private long seconds = 1_000;

    @BeforeEach
    void load(@TempDir Path directory) throws IOException {
        Path file = TestMetadataFiles.write(
                directory.resolve("base"), 10, 7, Map.of("SESS 1.6", TestMetadataFiles.sessions()));
        planner = TakeoverEntries.from(MetadataFile.open(file), seconds);
        log("SESADD(#1,9):1");
        log("SESADD(#1,9):2");
        for (; seconds < 1_040; seconds++) {
            log("IDLE()");
        }
    }

    private void log(String text) throws IOException {
        planner.accept(new ChangelogEntry(planner.nextVersion(), seconds + "|" + text));
    }

    private void addRecord(long session, Packet request, String text) throws IOException {
        int checksum = (seconds + "|" + text).hashCode();
        var reply = Optional.of(original(request));
        records.addAll(new ReplyRecord(planner.nextVersion(), session, checksum, Messages.id(request), reply).encode());
    }

    private void execute(long session, Packet request, String text) throws IOException {
        addRecord(session, request, text);
        log(text);
    }

    private void receiveLastReply(long session) {
        records.add(new ReplyRecord(planner.nextVersion() - 1, session, 0, 0, Optional.empty()));
    }

    private static Packet onInode(int type, int id, int inode) {
        return new Packet(type, ByteBuffer.allocate(8).putInt(id).putInt(inode).array());
    }

    private static Packet snapshot(int source, int mode) {
        byte[] start = onSourceAndName(468, 1, source, "a").payload();
        byte[] payload = Arrays.copyOf(start, start.length + 3);
        payload[start.length] = (byte) mode;
        return new Packet(468, payload);
    }

    private static Packet original(Packet request) {
        return onInode(request.type() + 1, Messages.id(request), 20);
    }

    private Scenario takeOver(LostTail lost) {
        planner.useReplyRecords(records.snapshot());
        var inherited = planner.plan(planner.nextVersion(), seconds, lost).inherited();
        return new Scenario(inherited, true, Duration.ofMillis(600));
    }

    private Scenario takeOver() {
        return takeOver(LostTail.UNACKNOWLEDGED);
    }

    private static void assertReplayed(Mount mount, Packet request) {
        mount.assertDelayed(request);
        mount.assertClientReceived(original(request));
    }

    private static void assertFails(Mount mount, Packet request, int status) {
        mount.assertDelayed(request);
        mount.assertClientReceived(status(request.type(), Messages.id(request), status));
    }

    static Stream<Arguments> changes() {
        return Stream.of(
                Arguments.of(ClientPackets.create(1, "a"), CREATED),
                Arguments.of(MKDIR, CREATED),
                Arguments.of(onName(416, 1, "a,"), "CREATE(9,a%2C,4,420,0,0,0,0):20"),
                Arguments.of(onName(414, 1, "a"), "SYMLINK(9,a,b,0,0):20"),
                Arguments.of(onSourceAndName(426, 1, 20, "a"), "LINK(20,9,a)"),
                Arguments.of(onName(420, 1, "a"), REMOVED),
                Arguments.of(RMDIR, REMOVED),
                Arguments.of(rename(1, "a", "b", 0), "MOVE(9,a,9,b):20"),
                Arguments.of(rename(1, "a", "b", 2), "MOVE(9,a,9,b,2):20"),
                Arguments.of(snapshot(5, 0), COPIED),
                Arguments.of(snapshot(0, 128), "SNAPSHOT(0,9,a,128,0,0,[0],0):20,1,0,0,0,0"),
                Arguments.of(onInode(458, 1, 20), "UNDEL(20)"),
                Arguments.of(onInode(460, 1, 20), "PURGE(20)"),
                Arguments.of(onInode(382, 1, 20), "TRASH_RECOVER(20,9,a,0,0,0,0):(a)"),
                Arguments.of(onInode(384, 1, 20), "TRASH_REMOVE(20)"));
    }

    @ParameterizedTest
    @MethodSource("changes")
    void onlyTheSenderGetsTheOriginalReplyAndOnlyOnce(Packet request, String entry) throws IOException {
        execute(1, request, entry);
        Scenario scenario = takeOver();
        Mount sender = scenario.reconnect(1);

        scenario.reconnect(2).assertForwarded(request);
        assertReplayed(sender, request);
        sender.assertForwarded(request);
        assertThat(scenario.policy.replayedReplies()).isOne();
    }

    @Test
    void repliesAgainIfTheConnectionBreaksAndHoweverLateTheRequestIs() throws IOException {
        execute(1, MKDIR, CREATED);
        Scenario scenario = takeOver();
        assertReplayed(scenario.reconnect(1), MKDIR);

        Mount again = scenario.reconnect(1);
        scenario.advance(20_000);

        assertReplayed(again, MKDIR);
    }

    @Test
    void recoveryWaitsForASenderWithoutOpenFilesButDoesNotReportIt() throws IOException {
        execute(1, MKDIR, CREATED);
        Scenario scenario = takeOver();
        scenario.registration(Scenario.FINISHED);
        assertThat(scenario.policy.isRecovered(scenario.now)).isFalse();

        scenario.advance(15_000);

        assertThat(scenario.policy.isRecovered(scenario.now)).isTrue();
        assertThat(scenario.policy.resendReport(scenario.now)).isEqualTo(ResendReport.NONE);
    }

    @Test
    void ignoresRecordsIfAcknowledgedEntriesMayBeLost() throws IOException {
        execute(1, MKDIR, CREATED);

        takeOver(LostTail.UNBOUNDED).reconnect(1).assertForwarded(MKDIR);
    }

    @Test
    void ignoresRecordWhoseVersionBelongsToAnotherEntry() throws IOException {
        addRecord(1, MKDIR, CREATED);
        log("CREATE(9,a,2,493,0,0,0,0):21");

        takeOver().reconnect(1).assertForwarded(MKDIR);
    }

    @ParameterizedTest
    @ValueSource(strings = {REMOVED, "MOVE(9,a,9,b,0):20", "WORMSEAL(5)"})
    void executesCreationThatMayHaveBeenUndone(String later) throws IOException {
        execute(1, MKDIR, CREATED);
        log(later);

        takeOver().reconnect(1).assertForwarded(MKDIR);
    }

    @ParameterizedTest
    @ValueSource(strings = {CREATED, "MOVE(9,b,9,a,0):21", "UNDEL(20)", "SNAPSHOT(5,1,x,1,0,0,[0],0):3,0,0,1,0,1"})
    void failsRemovalOfANameThatMayHaveBeenCreatedAgain(String later) throws IOException {
        execute(1, RMDIR, REMOVED);
        log(later);
        Scenario scenario = takeOver();

        assertFails(scenario.reconnect(1), RMDIR, Messages.EIO);
        scenario.reconnect(2).assertForwarded(RMDIR);
        assertThat(scenario.policy.resendReport(scenario.now).failed()).hasSize(1);
    }

    @Test
    void ambiguousRemovalOfAnAbsentNameIsNotExecuted() throws IOException {
        execute(1, RMDIR, REMOVED);
        execute(2, MKDIR, CREATED);
        execute(2, RMDIR, REMOVED);

        assertFails(takeOver().reconnect(1), RMDIR, ENOENT);
    }

    @Test
    void executesRemovalOnceItsThreadHasHadAnotherReply() throws IOException {
        execute(1, RMDIR, REMOVED);
        execute(1, onName(418, 1, "other"), "CREATE(9,other,2,493,0,0,0,0):21");
        receiveLastReply(1);
        execute(2, ClientPackets.create(1, "a"), CREATED);
        log("ACQUIRE(2,20)");
        Mount mount = takeOver().reconnect(1);

        mount.assertForwarded(lookup(2, "a"));
        mount.assertDelivered(lookupReply(2, 20, 0));
        mount.assertForwarded(RMDIR);
    }

    @Test
    void executesRemovalOfANameThatTheSameMountHasCreatedAgain() throws IOException {
        execute(1, RMDIR, REMOVED);
        execute(1, onName(418, 2, "a"), CREATED);

        takeOver().reconnect(1).assertForwarded(RMDIR);
    }

    @Test
    void lookupThatShowsTheChangeUndoneWaitsForTheResentRequest() throws IOException {
        execute(1, RMDIR, REMOVED);
        Scenario scenario = takeOver();
        Mount mount = scenario.reconnect(1);
        mount.assertForwarded(lookup(2, "a"));
        mount.assertDelivered(status(406, 2, ENOENT));

        mount.assertForwarded(lookup(2, "a"));
        mount.masterSends(lookupReply(2, 21, 0));
        scenario.advance(100);
        assertReplayed(mount, RMDIR);
        scenario.advance(0);

        mount.assertMasterReceived(lookup(2, "a"));
        mount.assertDelivered(lookupReply(2, 21, 0));
    }

    static Stream<Arguments> lookupsThatPermitANewRequest() {
        return Stream.of(
                Arguments.of(RMDIR, REMOVED, lookup(2, "a"), lookupReply(2, 21, 0)),
                Arguments.of(MKDIR, CREATED, lookup(2, "a"), status(406, 2, ENOENT)),
                Arguments.of(snapshot(5, 0), COPIED, onInode(402, 2, 0), onInode(403, 2, 0)),
                Arguments.of(onInode(458, 1, 20), "UNDEL(20)", onInode(452, 2, 20), onInode(453, 2, 0)));
    }

    @ParameterizedTest
    @MethodSource("lookupsThatPermitANewRequest")
    void executesRequestAfterLookup(Packet request, String entry, Packet lookup, Packet reply) throws IOException {
        execute(1, request, entry);
        Scenario scenario = takeOver();
        Mount mount = scenario.reconnect(1);
        scenario.advance(700);

        mount.assertForwarded(lookup);
        mount.assertDelivered(reply);
        mount.assertForwarded(request);
    }

    static Stream<Packet> requestsThatEndARecord() {
        return Stream.of(lookup(1, "other"), onName(418, 2, "a"), onInode(428, 2, 1), onInode(390, 2, 1));
    }

    @ParameterizedTest
    @MethodSource("requestsThatEndARecord")
    void executesRemovalAfter(Packet earlier) throws IOException {
        execute(1, RMDIR, REMOVED);
        Mount mount = takeOver().reconnect(1);

        mount.assertForwarded(earlier);
        mount.assertForwarded(RMDIR);
    }

    @Test
    void statfsWaitsForAResentSnapshotWhichOutlastsAListing() throws IOException {
        execute(1, snapshot(5, 0), COPIED);
        Scenario scenario = takeOver();
        Mount mount = scenario.reconnect(1);

        mount.assertForwarded(onInode(428, 3, 1));
        mount.assertDelayed(onInode(402, 2, 0));
        assertReplayed(mount, snapshot(5, 0));
        scenario.advance(0);

        mount.assertMasterReceived(onInode(402, 2, 0));
    }

    @Test
    void executesSnapshotThatOverwrites() throws IOException {
        execute(1, snapshot(5, 0), COPIED);

        takeOver().reconnect(1).assertForwarded(snapshot(5, 1));
    }

    @Test
    void executesUndeletionOfAFileThatIsInTheTrashAgain() throws IOException {
        execute(1, onInode(458, 1, 20), "UNDEL(20)");
        log(REMOVED);

        takeOver().reconnect(1).assertForwarded(onInode(458, 1, 20));
    }

    static Stream<Arguments> operations() {
        return Stream.of(
                Arguments.of(rename(1, "a", "b", 1), "MOVE(9,a,9,b,1):0"),
                Arguments.of(appendChunks(1, 5, 6, true), "APPEND(5,6,0,0)"));
    }

    @ParameterizedTest
    @MethodSource("operations")
    void repeatableOperationFailsOnlyForItsSenderAndUntilItsReceipt(Packet request, String entry) throws IOException {
        execute(1, request, entry);
        Scenario scenario = takeOver();
        scenario.reconnect(2).assertForwarded(request);
        assertFails(scenario.reconnect(1), request, Messages.EIO);

        receiveLastReply(1);
        takeOver().reconnect(1).assertForwarded(request);
    }

    @ParameterizedTest
    @MethodSource("operations")
    void operationWithoutARecordFailsUnlessAcknowledgedEntriesMayBeLost(Packet request, String entry)
            throws IOException {
        log(entry);

        assertFails(takeOver().reconnect(2), request, Messages.EIO);
        takeOver(LostTail.UNBOUNDED).reconnect(2).assertForwarded(request);
    }

    @ParameterizedTest
    @MethodSource("changes")
    void forwardsChangeOfANameThatHasNoRecord(Packet request, String entry) throws IOException {
        log(entry);
        Mount mount = takeOver().reconnect(1);

        mount.assertForwarded(lookup(2, "a"));
        mount.assertForwarded(request);
    }

    @Test
    void reportsAbsentSenderOfARecordedExchange() throws IOException {
        execute(2, rename(1, "a", "b", 1), "MOVE(9,a,9,b,1):0");
        Scenario scenario = takeOver();
        scenario.advance(14_000);
        assertThat(scenario.policy.resendReport(scenario.now)).isEqualTo(ResendReport.NONE);

        scenario.advance(1_000);

        assertThat(scenario.policy.resendReport(scenario.now)).isEqualTo(new ResendReport(List.of(), List.of(2L)));
    }

    @Test
    void promptMountResendsNothingAfterASwitchover() throws IOException {
        execute(1, rename(1, "a", "b", 1), "MOVE(9,a,9,b,1):0");
        Scenario scenario = takeOver(LostTail.NONE);
        scenario.restartWithRepliesDelivered();

        scenario.reconnect(1).assertForwarded(rename(1, "a", "b", 1));
    }
}
