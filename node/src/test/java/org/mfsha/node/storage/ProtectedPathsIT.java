package org.mfsha.node.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Needs root to give files to another user. */
@EnabledIfSystemProperty(named = "user.name", matches = "root")
final class ProtectedPathsIT {
    private static final int DAEMON = 1;

    @TempDir
    private Path root;

    private Path directory(String name, int mode, int owner) throws IOException {
        Path directory = Files.createDirectory(root.resolve(name));
        Files.setAttribute(directory, "unix:uid", owner);
        return Files.setAttribute(directory, "unix:mode", mode);
    }

    @Test
    void createsMissingDirectoriesInStickyDirectory() throws IOException {
        Path target = directory("tmp", 01777, 0).resolve("a/b");

        assertThat(ProtectedPaths.createDirectories(target)).isEmptyDirectory();
        assertThat(ProtectedPaths.weakness(target)).isEmpty();
    }

    @Test
    void refusesDirectoryThatAnotherUserHasCreatedInStickyDirectory() throws IOException {
        directory("tmp", 01777, 0);
        Path planted = directory("tmp/restore", 0755, DAEMON);

        assertThatThrownBy(() -> ProtectedPaths.createDirectories(planted))
                .hasMessageContaining("the user daemon can modify " + planted);
        assertThatThrownBy(() -> ProtectedPaths.createDirectories(planted.resolve("new")))
                .hasMessageContaining("the user daemon can modify " + planted);
        assertThat(planted).isEmptyDirectory();
    }

    @Test
    void stickyBitDoesNotProtectTheTargetItself() throws IOException {
        assertThat(ProtectedPaths.weakness(directory("tmp", 01777, 0))).isPresent();
    }

    @Test
    void parentThatAGroupCanModifyIsNotProtected() throws IOException {
        Path parent = directory("shared", 0775, 0);

        assertThat(ProtectedPaths.weakness(directory("shared/own", 0700, 0))).hasValue("a group can modify " + parent);
    }

    @Test
    void linkOfAnotherUserIsNotProtectedAlthoughItsTargetIs() throws IOException {
        Path link = Files.createSymbolicLink(directory("tmp", 01777, 0).resolve("link"), directory("own", 0700, 0));
        assertThat(ProtectedPaths.weakness(link)).isEmpty();

        Files.setAttribute(link, "unix:uid", DAEMON, LinkOption.NOFOLLOW_LINKS);

        assertThat(ProtectedPaths.weakness(link)).hasValue("the user daemon can modify " + link);
    }

    @Test
    void examinesTheDirectoriesThroughWhichALinkLeads() throws IOException {
        Path foreign = directory("foreign", 0755, DAEMON);
        Files.createSymbolicLink(foreign.resolve("hop"), directory("own", 0700, 0));
        Path link = Files.createSymbolicLink(root.resolve("link"), Path.of("own/../foreign/hop"));

        assertThat(ProtectedPaths.weakness(link)).hasValue("the user daemon can modify " + foreign);
    }
}
