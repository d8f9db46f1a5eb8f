package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.RecordJson;
import picocli.CommandLine;

/** Tests {@code mfsha doctor --all} on w1, with a script in place of ssh that runs the remote command in a shell. */
final class DoctorOnAllNodesTest {
    @TempDir
    private Path directory;

    private final StringWriter out = new StringWriter();
    private Path config;

    private Path script(String name, String body) throws IOException {
        Path file = Files.writeString(directory.resolve(name), "#!/bin/sh\n" + body + "\n");
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    private int doctor(String remoteDoctor, String... options) throws IOException {
        Path key = directory.resolve("mfsha.key");
        assertThat(new CommandLine(new KeygenCommand()).execute(key.toString())).isZero();
        config = Files.writeString(
                directory.resolve("it's $HOME.cfg"),
                "NODE_NAME = w1\nCANDIDATES = m1@127.0.0.2, m2@127.0.0.3\nWITNESSES = w1@127.0.0.1\nDATA_PATH = "
                        + directory
                        + "\nKEY_FILE = " + key + "\n");
        script("mfsha", remoteDoctor);
        Path ssh =
                script("ssh", "[ $4 = root@127.0.0.2 ] || exit 255; PATH='" + directory + "' exec /bin/sh -c \"$5\"");
        return new CommandLine(new DoctorCommand(ssh.toString()))
                .setOut(new PrintWriter(out, true))
                .execute(Stream.concat(Stream.of("--all", "-c", config.toString()), Stream.of(options))
                        .toArray(String[]::new));
    }

    @Test
    void printsReportOfEachNodeAndNamesNodeThatWasNotChecked() throws IOException {
        assertThat(doctor("echo \"finding in $3\"; exit 10")).isEqualTo(ExitStatus.CRITICAL);

        assertThat(out.toString())
                .containsSubsequence(
                        "== m1 ==",
                        "finding in " + config,
                        "== m2 ==",
                        "NOT CHECKED",
                        "root@127.0.0.3",
                        "== w1 ==",
                        "Passed:");
    }

    @Test
    void jsonHasOneMemberForEachNode() throws IOException {
        assertThat(doctor("[ $4 = --json ] && echo '{\"worst\": \"none\"}'", "--json"))
                .isIn(ExitStatus.FAILED, ExitStatus.CRITICAL);

        Map<?, ?> reports = RecordJson.parse(Map.class, out.toString());
        assertThat(reports.get("m1")).isEqualTo(Map.of("worst", "none"));
        assertThat(reports.get("m2")).asString().contains("error=ssh has ended with status 255");
        assertThat(reports.get("w1")).asString().contains("findings=");
    }
}
