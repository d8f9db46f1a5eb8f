package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.storage.StoredData;

/**
 * Tests the setup commands with witnesses, which need neither root nor a network. {@code GuideLabTest} covers the
 * complete setup procedure.
 */
final class SetupCommandsTest {
    @TempDir
    private Path directory;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private Path first;
    private Path joinToken;

    @BeforeEach
    void configure() throws Exception {
        Path key = directory.resolve("first.key");
        run("keygen", key.toString());
        joinToken = directory.resolve("join-token");
        first = Files.writeString(directory.resolve("first.cfg"), """
                NODE_NAME = w1
                CANDIDATES = m1@127.0.0.2, m2@127.0.0.3
                WITNESSES = w1@127.0.0.1
                KEY_FILE = %s
                DATA_PATH = %s
                """.formatted(key, directory.resolve("first")));
    }

    private int run(String... arguments) {
        return Cli.run(_ -> ExitStatus.OK, new PrintWriter(out, true), new PrintWriter(err, true), arguments);
    }

    private int join(Path file) {
        Path key = directory.resolve("second.key");
        return run(
                "join",
                "w1",
                "--from",
                joinToken.toString(),
                "-c",
                file.toString(),
                "--set",
                "KEY_FILE=" + key,
                "--set",
                "DATA_PATH=" + directory.resolve("second"));
    }

    @Test
    void inviteWritesOwnerOnlyTokenAndJoinSetsUpNodeOnce() throws Exception {
        assertThat(run("invite", "-c", first.toString(), "--into", joinToken.toString()))
                .as(err.toString())
                .isZero();
        assertThat(Files.getPosixFilePermissions(joinToken)).isEqualTo(PosixFilePermissions.fromString("rw-------"));

        Path second = directory.resolve("second.cfg");
        assertThat(join(second)).as(err.toString()).isZero();
        assertThat(out.toString())
                .contains("This host is node w1@127.0.0.1", "write " + second, "Next steps: run `mfsha doctor`");
        assertThat(directory.resolve("second.key")).hasSameTextualContentAs(directory.resolve("first.key"));

        assertThat(join(second)).as(err.toString()).isZero();
        assertThat(out.toString()).contains("Changes on w1: none");

        Files.createFile(directory.resolve("second/voter-state"));
        assertThat(join(second)).isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains(second + " already exists and will not be overwritten");
    }

    @Test
    void joinRejectsInvalidToken() throws Exception {
        Files.writeString(joinToken, "mfsha invite: there is no such file\n");
        assertThat(join(directory.resolve("second.cfg"))).isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains("the join token is invalid or truncated");
        assertThat(directory.resolve("second.key")).doesNotExist();
    }

    @Test
    void doctorReportsConfigurationErrorsAsCriticalInTextAndJson() throws Exception {
        Files.writeString(first, "LEASE_MILIS = 5\n");
        assertThat(run("doctor", "-c", first.toString())).isEqualTo(ExitStatus.CRITICAL);
        assertThat(out.toString()).contains("CRITICAL", "unknown key LEASE_MILIS", "-> did you mean LEASE_MILLIS?");
        assertThat(run("doctor", "--json", "-c", first.toString())).isEqualTo(ExitStatus.CRITICAL);
        assertThat(out.toString()).contains("\"worst\" : \"critical\"");
    }

    @Test
    void joinRefusesDataPathThatOtherUsersCanModify() throws Exception {
        run("invite", "-c", first.toString(), "--into", joinToken.toString());
        Path data = Files.createDirectory(directory.resolve("second"));
        Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxrwxrwx"));

        assertThat(join(directory.resolve("second.cfg"))).isEqualTo(ExitStatus.FAILED);

        assertThat(err.toString()).contains("every user can modify " + data);
        assertThat(directory.resolve("second.cfg")).doesNotExist();
        assertThat(directory.resolve("second.key")).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"keygen", "invite -c CONFIG --into", "support-bundle -c CONFIG --log /dev/null"})
    void commandDoesNotWriteThroughALinkThatAnotherUserHasPlanted(String command) throws Exception {
        Path target = directory.resolve("target");
        Path link = Files.createSymbolicLink(directory.resolve("output"), target);

        assertThat(run((command.replace("CONFIG", first.toString()) + " " + link).split(" ", -1)))
                .isNotZero();

        assertThat(err.toString()).contains(link + " already exists");
        assertThat(target).doesNotExist();
    }

    @Test
    void joinRefusesDataPathWithNewerFormat() throws Exception {
        run("invite", "-c", first.toString(), "--into", joinToken.toString());
        Files.writeString(Files.createDirectory(directory.resolve("second")).resolve("format"), "2\n");
        List<String> before = StoredData.snapshot(directory);

        assertThat(join(directory.resolve("second.cfg"))).isEqualTo(ExitStatus.FAILED);

        assertThat(err.toString()).contains("has format 2");
        assertThat(StoredData.snapshot(directory)).isEqualTo(before);
    }
}
