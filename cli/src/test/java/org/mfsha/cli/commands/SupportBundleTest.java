package org.mfsha.cli.commands;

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
    /** The messages in which release 0.7.0 named files. */
    private static final String EARLIER_LOG = """
            ERROR lost changelog entry: entry 5: removed "SECRET", inode 5
            ERROR replica differs from the leader: name SECRET
            ERROR changelog entry 7 is '1700000000|CREATE(1,SECRET),f,420):9' on the leader
            WARNING a request failed with EIO; check its result: removal in inode 9 by session 1 (SECRET)
            WARNING a request failed with EIO; check its result: exchange in inode 9 by session 1 (SECRET with b)
            WARNING mfsmaster accepted an outdated copy of chunk 01; check the files [./TRASH (SECRET) (inode 7)]
            WARNING could not verify the operation on chunk 01 at index 0 of inode 7 (/usr/SECRET): no reply
            WARNING appends to /usr/SECRET (inode 7) continued without waiting for the mount on 10.0.0.3
            WARNING appends to ./TRASH (SECRET) (inode 7) continued without waiting for the mount on 10.0.0.3
            """;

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
        Path log = Files.writeString(directory.resolve("log"), """
                INFO announced virtual IP 10.0.0.100/24; could not reach /10.0.0.2:9419
                INFO hook leader/10-address: token SECRET\205SECRET
                ERROR hook leader/10-address start failed: token SECRET
                INFO switchover rejected by hook before-switchover/10-hours: SECRET
                ERROR could not open /srv/mfs/x: No space left
                WARNING appends to inode 7 continued without waiting for the mount on 10.0.0.3
                WARNING mfsmaster accepted an outdated copy of chunk 01; check the files: inode 8
                """ + EARLIER_LOG + "5ec2e7".repeat(11));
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
                        "/srv/mfs/x: No space left")
                .contains("10.0.0.100/24; could not reach /10.0.0.2:9419", "appends to inode 7", "files: inode 8");
        assertThat(Files.getPosixFilePermissions(bundle)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
}
