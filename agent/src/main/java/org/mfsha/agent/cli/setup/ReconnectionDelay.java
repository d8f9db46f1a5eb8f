package org.mfsha.agent.cli.setup;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;

/**
 * Makes a chunkserver or a metalogger reconnect to a new leader within a second. The edit keeps the previous setting as
 * a comment, so that it can be undone even if the operator has changed other lines since.
 *
 * @param file mfschunkserver.cfg or mfsmetalogger.cfg, which need not exist
 */
record ReconnectionDelay(Path file) {
    private static final String KEY = "MASTER_RECONNECTION_DELAY";
    static final String SETTING = KEY + " = 1";
    private static final String ADDED = "\n# Added by mfsha, to shorten the wait after a takeover:\n" + SETTING + "\n";
    private static final String DISABLED = "# Replaced by mfsha: ";

    /** Returns the files of the services that are configured beside mfsmaster.cfg. */
    static List<ReconnectionDelay> find(Path masterCfg) {
        List<Path> files = new ArrayList<>();
        Path chunkserver = masterCfg.resolveSibling("mfschunkserver.cfg");
        Path metalogger = masterCfg.resolveSibling("mfsmetalogger.cfg");
        if (Files.exists(chunkserver) || Files.exists(masterCfg.resolveSibling("mfshdd.cfg"))) {
            files.add(chunkserver);
        }
        if (Files.exists(metalogger)) {
            files.add(metalogger);
        }
        // Another tool maintains the target of a link. The doctor reports its setting.
        return files.stream()
                .filter(file -> !Files.isSymbolicLink(file))
                .map(ReconnectionDelay::new)
                .toList();
    }

    static String edited(String text) {
        return isSet(text) ? text : text.replaceAll("(?md)^[ \t]*" + KEY + "[ \t]*=", DISABLED + "$0") + ADDED;
    }

    /** Undoes {@link #edited}, unless the operator has changed the added lines. */
    static String restored(String text) {
        int start = text.lastIndexOf(ADDED);
        if (start < 0) {
            return text;
        }
        String before = text.substring(0, start).replace(DISABLED, "");
        String after = text.substring(start + ADDED.length());
        return before + (after.isEmpty() || before.endsWith("\n") ? "" : "\n") + after;
    }

    private static boolean isSet(String text) {
        return MasterConfigFile.parse(text).value(KEY).equals(Optional.of("1"));
    }

    boolean isSet() throws IOException {
        return isSet(read());
    }

    String program() {
        return file.getFileName().toString().replace(".cfg", "");
    }

    void set() throws IOException, InterruptedException {
        writeAndReload(edited(read()));
    }

    void restore() throws IOException, InterruptedException {
        if (Files.exists(file)) {
            writeAndReload(restored(read()));
        }
    }

    private String read() throws IOException {
        try (InputStream in = Files.newInputStream(file, LinkOption.NOFOLLOW_LINKS)) {
            return new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
        } catch (NoSuchFileException _) {
            return "";
        }
    }

    private void writeAndReload(String text) throws IOException, InterruptedException {
        Content content = Content.of(text, StandardCharsets.ISO_8859_1);
        if (Files.exists(file)) {
            DurableFile.replaceContent(file, content);
        } else {
            // The service's user must be able to read the file, regardless of the umask.
            DurableFile.replaceUnsynced(file, DurableFile.OWNER_ONLY, content, temporary -> {
                Files.setPosixFilePermissions(temporary, PosixFilePermissions.fromString("rw-r--r--"));
                DurableFile.fsyncFile(temporary);
            });
            DurableFile.fsyncParent(file);
        }
        if (Programs.succeeds(program(), "-c", file.toString(), "test")) { // It succeeds if the service is running.
            Programs.run(program(), "-c", file.toString(), "reload");
        }
    }
}
