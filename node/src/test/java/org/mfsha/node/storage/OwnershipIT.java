package org.mfsha.node.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterUser;

final class OwnershipIT {
    @TempDir
    private Path directory;

    @Test
    void errorNamesUnknownUser() {
        assertThatThrownBy(() -> Ownership.of("no-such-user", "root"))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("no-such-user")
                .hasMessageContaining("WORKING_USER");
    }

    @Test
    void errorNamesUnknownGroup() {
        assertThatThrownBy(() -> Ownership.of("root", "no-such-group"))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("no-such-group");
    }

    @Test
    void setsOwnerAndGroupOfFile() throws IOException {
        Path file = Files.createFile(directory.resolve("file"));
        var daemon = Ownership.of("daemon", "daemon");

        daemon.apply(file);

        assertThat(Files.getOwner(file)).isEqualTo(daemon.user());
        assertThat(Files.getAttribute(file, "posix:group")).isEqualTo(daemon.group());
    }

    @ParameterizedTest
    @CsvSource({"daemon, daemon", "'#1', '#1'", "daemon, ''", "'#1', ''"})
    void resolvesSameAccountFromEveryFormThatMfsmasterAccepts(String user, String group) throws IOException {
        var master = MasterUser.of(MasterConfigFile.parse("WORKING_USER = " + user + "\nWORKING_GROUP = " + group));

        assertThat(Ownership.of(master)).isEqualTo(Ownership.of("daemon", "daemon"));
        assertThat(master.home()).contains("/usr/sbin");
    }

    @Test
    void doesNotChangeOwnerOfSymlinkTarget() throws IOException {
        Path file = Files.createFile(directory.resolve("file"));
        Path link = Files.createSymbolicLink(directory.resolve("link"), file);
        var before = Files.getOwner(file);

        Ownership.of("daemon", "daemon").apply(link);

        assertThat(Files.getOwner(file)).isEqualTo(before);
    }

    /** inotify reports the changes in their order. The new owner of a directory could replace its entries. */
    @Test
    void changesOwnerOfDirectoryAfterThatOfItsEntries() throws Exception {
        Path replica = Files.createDirectory(directory.resolve("replica"));
        Files.createFile(replica.resolve("file"));
        try (WatchService changes = directory.getFileSystem().newWatchService()) {
            WatchKey ofDirectory = directory.register(changes, StandardWatchEventKinds.ENTRY_MODIFY);
            WatchKey ofEntry = replica.register(changes, StandardWatchEventKinds.ENTRY_MODIFY);

            Ownership.of("daemon", "daemon").applyWithEntries(replica);

            assertThat(changes.poll(30, TimeUnit.SECONDS)).isSameAs(ofEntry);
            assertThat(changes.poll(30, TimeUnit.SECONDS)).isSameAs(ofDirectory);
        }
    }

    @Test
    void failsForMissingFile() {
        assertThatThrownBy(() -> Ownership.of("daemon", "daemon").apply(directory.resolve("gone")))
                .isInstanceOf(IOException.class);
    }
}
