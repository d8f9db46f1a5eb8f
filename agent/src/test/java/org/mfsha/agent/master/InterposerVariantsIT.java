package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.agent.master.standby.PrivateHost;

/**
 * Builds the interposer with one broken rule at a time, and requires that a test reports the violation. Each row has a
 * name, a text that occurs once in the library's source, and its replacement.
 */
@Tag("long")
final class InterposerVariantsIT {
    @TempDir
    Path directory;

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = ';', textBlock = """
            unknown entries are ignored; later(barrier, is_status; later(0, is_status
            a creation omits its inode; "i-------i"; "i--------"
            a removal omits its directory; "i-i"; "--i"
            a removal omits its inode; "i-i"; "i--"
            a link omits its inode; "ii--"; "-i--"
            a write omits its inode; "i---c"; "----c"
            an unlock omits its chunk; "c-"; "--"
            new times omit the ctime; "i--t-"; "i----"
            a move is like a rename; return value == entry->fields[0]; return true
            a rename replaces nothing; *version_of(REPLACED_AT, ctime); 0
            a lookup ignores permissions; *version_of(PERMISSIONS, directory); 0
            a listing ignores attributes; has_attributes && offset <= reply.length; false
            an error waits only for its inode; if (exists); if (true)
            the root has only its own names; inode == MOUNT_ROOT ? last_change; false ? last_change
            the root has only its own mode; raise_version(PERMISSIONS, MOUNT_ROOT, end); (void) 0
            the root ignores its ctime; *version_of(CHANGED_AT, ctime); 0
            the root ignores ACLs; *version_of(ANY_ACL, 0); 0
            """)
    void realMasterRevealsWrongRuleForQueries(String name, String text, String replacement) throws Exception {
        // The trial ends at the first violation. It is longer than usual, because the rules depend on the real time.
        assertFails(name, text, replacement, master -> QueryTrial.run(master, 100), QueryTrial.VIOLATION);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = ';', textBlock = """
            no open waits; *version_of(OPENED, request->inode); 0
            ranges are larger; RANGE_INODES 64; RANGE_INODES 128
            more ranges count; MAX_RANGES 32; MAX_RANGES 33
            ranges count for longer; RANGE_SECONDS 1; RANGE_SECONDS 3
            more neighbours count; range->number <= number + 1; range->number <= number + 2
            other sessions count; range->session == session; true
            creations count; inode == created; false
            unacknowledged ranges count; ranges[i].since : end; ranges[i].since : 1
            """)
    void realMasterRevealsWrongRuleForOpens(String name, String text, String replacement) throws Exception {
        assertFails(name, text, replacement, OpenTrial::run, EarlyOpens.VIOLATION);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = ';', textBlock = """
            wrong new session; session = (uint32_t) decode(reply.payload + 4, 4); session = 99
            wrong resumed session; (uint32_t) decode(fields + 1, 4); (uint32_t) decode(fields + 5, 4)
            wrong version; add_record(session, entry->version,; add_record(session, entry->version + 1,
            wrong checksum; 31 * checksum; 33 * checksum
            wrong inode; CLTOMA_FUSE_LINK, IN_REQUEST; CLTOMA_FUSE_LINK, END_OF_REPLY
            records follow entries; unchanged = connection->in_message ? 1 : 0; unchanged = 1
            """)
    void realMasterRevealsWrongRecord(String name, String text, String replacement) throws Exception {
        assertFails(name, text, replacement, RecordTrial::run, RecordTrial.VIOLATION);
    }

    /** These need a timing or a client that the trials with a real master do not have. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = ';', textBlock = """
            the last of two entries is recorded; (matches && found != NULL); false
            a failure is recorded; || !succeeded; || false
            any append matches; recent->inode == inode; (recent->inode == inode || change->link == SOURCE)
            no receipt is sent; recorded == 0 && thread->recorded != 0; false
            a refused session counts; reply.payload[reply.length - 1] == STATUS_OK; true
            registrations may overlap; client->phase == UNREGISTERED; true
            requests may overlap; || overlaps; || false
            a short READDIR is followed; (HEADER_BYTES + 29); (HEADER_BYTES + 8)
            a writer opens early; READING_OPEN_FLAGS 0x15; READING_OPEN_FLAGS 0x17
            the time survives a checkpoint; latest_seconds = 0; (void) 0
            each metalogger gets records; && !metalogger->differs; && true
            a partial record is repeated; sent % size != 0; false
            the file precedes the record; CLIENT ? clearance.version; CLIENT ? INT64_MAX
            an earlier entry hides a conversion; slot->version >= thread->request.since; true
            a conversion splits a request; > 0 && client->received == 0; > 0
            a reply precedes the file; CLIENT ? clearance.version; CLIENT ? 0
            """)
    void nativeTestRevealsWrongRule(String name, String text, String replacement) throws Exception {
        assertNativeTestFails(name, build(text, replacement, "test/clients_test.c"));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = ';', textBlock = """
            requests in transit are ignored; connection->loan.to_master != offer->to_master; false
            replies in transit are ignored; connection->loan.to_client != offer->to_client; false
            keep-alives are not counted; loan.to_client += sent; loan.to_client += 0
            a stale offer counts; connection->loan.id != offer->id; false
            an offer needs no socket; socket < 0 || connection == NULL; connection == NULL
            a loan precedes the registration; connection->sent >= connection->loan.reply_end; true
            a loan splits a reply; reply_end && !connection->in_message; reply_end
            a loan splits a keep-alive; && connection->own_length == 0; && true
            a request precedes the loan; connection != NULL && connection->loan.state == DUE; false
            a full channel loses an answer; || errno == EPIPE; || true
            a socket pair is leaked; system_close(pair[1]); (void) 0
            a paused reply needs no lease; cleared > 0 && !clearance.has_lease; false
            a return is not signalled; shutdown(connection->fd, SHUT_RDWR); (void) 0
            """)
    void nativeTestRevealsWrongLoan(String name, String text, String replacement) throws Exception {
        assertNativeTestFails(name, build(text, replacement, "test/loans_test.c"));
    }

    private static void assertNativeTestFails(String name, Path test) {
        assertThatThrownBy(() -> PrivateHost.execute(test.toString()), "%s", name)
                .hasMessageContaining("check failed");
    }

    private void assertFails(
            String name, String text, String replacement, InterposedMaster.Trial trial, String violation)
            throws IOException {
        Path library = build(text, replacement, "-fPIC -shared -fvisibility=hidden -Wl,-Bsymbolic interposer/*.c");

        assertThatThrownBy(() -> InterposedMaster.run(library, trial), "%s", name)
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(violation);
    }

    private Path build(String text, String replacement, String arguments) throws IOException {
        PrivateHost.execute("cp", "-r", System.getProperty("mfsha.root") + "/native/.", directory.toString());
        int occurrences = 0;
        try (var files = Files.newDirectoryStream(directory.resolve("interposer"), "*.c")) {
            for (Path file : files) {
                String[] pieces = Files.readString(file).split(Pattern.quote(text), -1);
                occurrences += pieces.length - 1;
                Files.writeString(file, String.join(replacement, pieces));
            }
        }
        assertThat(occurrences).as("the occurrences of `%s`", text).isOne();
        PrivateHost.execute("sh", "-c", "cd \"$0\" && cc -w -pthread -o variant " + arguments, directory.toString());
        return directory.resolve("variant");
    }
}
