package org.mfsha.node.installation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.node.config.SharedConfig;
import org.mfsha.node.testing.ChildJvm;

final class AccountLookupTest {
    @TempDir
    private Path directory;

    /** @param getent a script that replaces getent; the name is its third argument */
    private String lookUp(String getent) throws Exception {
        Path script = Files.writeString(directory.resolve("getent"), "#!/bin/sh\n" + getent + "\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        return ChildJvm.run("PATH='" + directory + "':$PATH exec", Resolve.class);
    }

    @ParameterizedTest
    @CsvSource({"2, user upload=unknown", "1, with exit status 1"})
    void distinguishesUnknownAccountFromFailureOfGetent(int status, String expected) throws Exception {
        assertThat(lookUp("exit " + status)).contains(expected);
    }

    @Test
    void silentLookupDoesNotHideAnotherAccount() throws Exception {
        assertThat(lookUp("[ \"$3\" = upload ] && exec sleep 600; echo name:x:5:6:"))
                .contains("user upload=unknown", "=5:6");
    }

    @Test
    void passesTheBytesOfANameUnchanged() throws Exception {
        assertThat(lookUp("[ \"$3\" = \"$(printf 'j\\303\\274rgen b')\" ] || exit 2; echo name:x:5:6:"))
                .contains("rgen b=5:6");
    }

    /** Prints the accounts or the error. A child process inherits the PATH with which the JVM was started. */
    static final class Resolve {
        private Resolve() {}

        public static void main(String[] arguments) throws InterruptedException {
            SharedConfig config = ExportAccountsTest.config("* / mapall=upload\n* / mapall=j\303\274rgen b\n");
            try {
                System.out.println(
                        AccountLookup.all(config, AccountLookup.SHORT_TIMEOUT).describe(config));
            } catch (IOException e) {
                System.out.println(e.getMessage());
            }
        }
    }
}
