package org.mfsha.cli.setup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.files.BoundedInput;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;

/**
 * Makes a chunkserver reconnect to a new leader within a second. The edit keeps the previous setting as a comment, so
 * that it can be undone even if the operator has changed other lines since.
 *
 * <p>A metalogger is left alone. Since MooseFS 4.57.7, a reload makes it silently stop following the master ({@code
 * masterconn_reload} in mfsmetalogger, and {@code mainloop} in main.c).
 *
 * @param file mfschunkserver.cfg, which need not exist
 */
record ReconnectionDelay(Path file) {
    static final String PROGRAM = "mfschunkserver";
    private static final String KEY = "MASTER_RECONNECTION_DELAY";
    static final String SETTING = KEY + " = 1";
    private static final String ADDED = "\n# Added by mfsha, to shorten the wait after a takeover:\n" + SETTING + "\n";
    private static final String DISABLED = "# Replaced by mfsha: ";

    /** Returns the file of the chunkserver that is configured beside mfsmaster.cfg, if there is one. */
    static Optional<ReconnectionDelay> find(Path masterCfg) {
        Path file = masterCfg.resolveSibling(PROGRAM + ".cfg");
        boolean hasChunkserver = Files.exists(file) || Files.exists(masterCfg.resolveSibling("mfshdd.cfg"));
        // Another tool maintains the target of a link. The doctor reports its setting.
        return hasChunkserver && !Files.isSymbolicLink(file)
                ? Optional.of(new ReconnectionDelay(file))
                : Optional.empty();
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
        return MasterConfigFile.parse(text).uint32(KEY).equals(Optional.of(1L));
    }

    boolean isSet() throws IOException {
        return isSet(read());
    }

    /** @param masterProgram mfsmaster, beside which the chunkserver's program is usually installed */
    void set(Path masterProgram) throws IOException, InterruptedException {
        writeAndReload(edited(read()), masterProgram);
    }

    void restore(Path masterProgram) throws IOException, InterruptedException {
        if (Files.exists(file)) {
            writeAndReload(restored(read()), masterProgram);
        }
    }

    private String read() throws IOException {
        try {
            byte[] content = BoundedInput.read(file, MasterConfigFile.MAX_BYTES, LinkOption.NOFOLLOW_LINKS);
            return new String(content, StandardCharsets.ISO_8859_1);
        } catch (NoSuchFileException _) {
            return "";
        }
    }

    private void writeAndReload(String text, Path masterProgram) throws IOException, InterruptedException {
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
        Path sibling = masterProgram.resolveSibling(PROGRAM);
        String program = Programs.isInPath(sibling) || !Files.isExecutable(sibling) ? PROGRAM : sibling.toString();
        // The command "test" succeeds if the service is running.
        if (Programs.succeeds(program, "-c", file.toString(), "test")) {
            Programs.run(program, "-c", file.toString(), "reload");
        }
    }
}
