package org.mfsha.agent.hooks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.node.status.Problem;

final class HookFilesTest {
    @TempDir
    private Path root;

    private Path script(String name) throws IOException {
        return new Scripts(root).add(name, "true");
    }

    private void setPermissions(Path path, String permissions) throws IOException {
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(permissions));
    }

    private HookFiles.ScanResult scan() {
        return new HookFiles(root).scan(HookType.LEADER_START);
    }

    @Test
    void sortsHooksByName() throws Exception {
        Path last = script("leader/90-last");
        Path first = script("leader/10-first");
        Path capital = script("leader/5-BEFORE_1");

        assertThat(scan().hooks()).containsExactly(first, capital, last);
        assertThat(scan().problems()).isEmpty();
    }

    @Test
    void ignoresDirectoriesAndNamesWithDotOrTilde() throws Exception {
        script("leader/10-mail.dpkg-old");
        script("leader/10-mail~");
        Files.createDirectory(root.resolve("leader/directory"));

        assertThat(scan().hooks()).isEmpty();
        assertThat(scan().problems()).isEmpty();
    }

    @Test
    void checksPermissionsOfSymlinkTarget() throws Exception {
        Path shipped = script("elsewhere/cgiserv");
        Path link = Files.createSymbolicLink(
                Files.createDirectories(root.resolve("leader")).resolve("50-cgiserv"), shipped);
        assertThat(scan().hooks()).containsExactly(link);

        setPermissions(shipped, "rwxrwxrwx");
        assertThat(scan().hooks()).isEmpty();
    }

    @Test
    void reportsAllInvalidHooksAndKeepsValidOnes() throws Exception {
        Path good = script("leader/10-good");
        Path groupWritable = script("leader/20-open");
        setPermissions(groupWritable, "rwxrwxr-x");
        Path notExecutable = script("leader/30-plain");
        setPermissions(notExecutable, "rw-r--r--");

        assertThat(scan().hooks()).containsExactly(good);
        assertThat(scan().problems())
                .map(Problem::message)
                .containsExactly(
                        "hooks are ignored because a group can modify " + groupWritable
                                + "; run chown root and chmod go-w on it",
                        "hook " + notExecutable
                                + " is not executable; run chmod 755 on it, or add a dot to its name to disable it");
    }

    @Tag("root")
    @Test
    void rejectsHookOwnedByAnotherUser() throws Exception {
        Path foreign = script("leader/10-foreign");
        Files.setAttribute(foreign, "unix:uid", 12_345);

        assertThat(scan().hooks()).isEmpty();
        assertThat(scan().problems())
                .singleElement()
                .asString()
                .contains("the user 12345 can modify " + foreign, "chown root");
    }

    @Test
    void rejectsAllHooksInWorldWritableDirectory() throws Exception {
        script("leader/10-good");
        setPermissions(root.resolve("leader"), "rwxrwxrwx");

        assertThat(scan().hooks()).isEmpty();
        assertThat(scan().problems())
                .singleElement()
                .asString()
                .contains("every user can modify " + root.resolve("leader"), "chmod go-w");
    }

    @Test
    void reportsUnknownHookDirectory() throws Exception {
        script("leaders/10-good");

        assertThat(new HookFiles(root).problems())
                .map(Problem::message)
                .containsExactly("unknown hook directory " + root.resolve("leaders")
                        + "; rename it to one of leader, redundancy, "
                        + "synchronous, before-switchover, before-maintenance");
    }

    @Test
    void missingHooksDirectoryIsNotAProblem() {
        var none = new HookFiles(root.resolve("none"));

        assertThat(none.problems()).isEmpty();
        assertThat(none.scan(HookType.LEADER_START)).isEqualTo(new HookFiles.ScanResult(List.of(), List.of()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"parent", "elsewhere"})
    void rejectsHookThatAnotherUserCouldReplaceThroughADirectory(String writable) throws Exception {
        Path directory = Files.createDirectories(root.resolve("parent/hooks/leader"));
        Files.createSymbolicLink(directory.resolve("10-link"), script("elsewhere/program"));
        var files = new HookFiles(root.resolve("parent/hooks"));
        assertThat(files.scan(HookType.LEADER_START).hooks()).hasSize(1);

        setPermissions(root.resolve(writable), "rwxrwxr-x");

        assertThat(files.scan(HookType.LEADER_START).hooks()).isEmpty();
        assertThat(files.problems()).singleElement().asString().contains("can modify " + root.resolve(writable));
    }
}
