package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.agent.ChildJvm;
import org.mfsha.agent.config.SettingsFile;

final class ExportAccountsTest {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource({"2, {user upload=unknown}", "1, `getent passwd upload` failed with exit status 1"})
    void distinguishesUnknownAccountFromFailureOfGetent(int status, String expected) throws Exception {
        Path getent = Files.writeString(directory.resolve("getent"), "#!/bin/sh\nexit " + status + "\n");
        Files.setPosixFilePermissions(getent, PosixFilePermissions.fromString("rwx------"));
        var cfg = new StringBuilder();
        for (SettingsFile file : EnumSet.complementOf(EnumSet.of(SettingsFile.MASTER))) {
            cfg.append(file.key() + " = " + directory.resolve(file.defaultName()) + "\n");
        }
        Files.writeString(directory.resolve("mfsmaster.cfg"), cfg);
        Files.writeString(directory.resolve("mfsexports.cfg"), "* / rw,mapall=upload\n");

        assertThat(ChildJvm.run("PATH='" + directory + "':$PATH exec", Resolve.class, directory.toString()))
                .contains(expected);
    }

    /** Prints the accounts or the error. A JVM searches for programs in the PATH with which it was started. */
    static final class Resolve {
        private Resolve() {}

        public static void main(String[] arguments) throws InterruptedException {
            try {
                var store = new ConfigStore(Path.of(arguments[0], "mfsmaster.cfg"), Path.of(arguments[0], "unused"));
                System.out.println(ExportAccounts.resolve(store.readOperatorFiles()));
            } catch (IOException e) {
                System.out.println(e.getMessage());
            }
        }
    }
}
