package org.mfsha.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

final class SupportBundleTest {
    @TempDir
    private Path directory;

    @Test
    void omitsSecretsAndFileNamesAndWorksWithoutAgent() throws IOException {
        Path exports = Files.writeString(directory.resolve("exports"), """
                10.0.0.0/24 /SECRET/team rw,password=SECRET,maproot=0
                10.0.1.0/24 SECRET ro # for SECRET
                * / ro,md5pass=SECRET
                * / rw,password = SECRET
                * / rw,password=abc,SECRET
                * /two SECRET rw
                DEFAULTS ro,mapall=7
                """);
        Path master = Files.writeString(
                directory.resolve("master.cfg"), "AUTH_CODE = SECRET\nEXPORTS_FILENAME = " + exports + "\n");
        Path config = Files.writeString(
                directory.resolve("mfsha.cfg"),
                "NODE_NAME = m1\nMASTER_CFG = " + master + "\nDATA_PATH = " + directory.resolve("data") + "\n");
        Path log = Files.writeString(
                directory.resolve("log"), """
                INFO announced virtual IP 10.0.0.100/24; could not reach /10.0.0.2:9419
                ERROR lost changelog entry: removed "SECRET", inode 5
                ERROR replica differs from the leader: name SECRET
                INFO hook leader/10-address: token SECRET
                ERROR hook leader/10-address start failed: token SECRET
                INFO switchover rejected by hook before-switchover/10-hours: SECRET
                2026-12-01T10:00:00+0000 m1 mfsmaster[512]: currently unavailable file 17: SECRET/name
                2026-12-01T10:00:00+0000 m1 mfsha-validation[5]: bad definition: AUTH_CODE SECRET
                2026-12-01T10:00:00+0000 m1 storage2[5]: currently unavailable file 17: SECRET
                2026-12-01T10:00:00+0000 m1 mfsha[4]: could not open /var/lib/mfs/x: No space left
                ERROR invalid entry 7: 1700000000|CREATE(1,SECRET),f,420):9
                WARNING no such directory /home/two SECRET
                INFO loaded %s/replicas/000001
                """.formatted(directory.resolve("data")) + "5ec2e7".repeat(11));
        Path bundle = directory.resolve("bundle.txt");
        var command = new CommandLine(new SupportBundleCommand()).setOut(new PrintWriter(new StringWriter()));

        assertThat(command.execute("-c", config.toString(), "--log", log.toString(), bundle.toString()))
                .isZero();

        assertThat(bundle)
                .content()
                .doesNotContain("SECRET", "5ec2e7")
                .contains(
                        "===== status\nnot available: ",
                        "NODE_NAME = m1",
                        "10.0.0.0/24 DIRECTORY rw,",
                        "maproot=0",
                        "* / ro,",
                        "DEFAULTS ro,mapall=7",
                        "/var/lib/mfs/x: No space left")
                .contains("10.0.0.100/24; could not reach /10.0.0.2:9419", "|CREATE(", "data/replicas/000001");
        assertThat(Files.getPosixFilePermissions(bundle)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    @Test
    void countsMfsmastersMessagesInsteadOfListingThem() {
        assertThat(Redaction.withoutMasterMessages("12:00 m1 mfsmaster[7]: SECRET\n12:01 m1 mfsha[6]: INFO started"))
                .startsWith("12:01 m1 mfsha[6]: INFO started\n1 messages of mfsmaster");
    }
}
