package org.mfsha.cli.setup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.mfsha.moosefs.files.DurableFile;

/**
 * Records what the setup changes outside mfsha's own files, so that {@link SetupUndo} reverts those changes and no
 * others. A change is recorded before it is made. Only one process may add entries.
 *
 * @param dataPath the directory of the log
 */
record SetupLog(Path dataPath) {
    /** The kinds of entries. */
    enum Kind {
        /** A new file. The entry has the {@link #digest} of its content, a space, and its path. */
        FILE,
        /** An address of an interface. */
        ADDRESS,
        /** The path of a {@link ReconnectionDelay}. */
        DELAY,
        /** The same path, once the service has been reloaded. */
        RELOADED,
        /** A systemd unit that was enabled before. */
        DISABLED
    }

    void add(Kind kind, String subject) throws IOException {
        Set<String> lines = new LinkedHashSet<>(lines());
        lines.add(kind + " " + subject);
        DurableFile.write(file(), List.copyOf(lines));
    }

    void addFile(Path file, String text) throws IOException {
        add(Kind.FILE, digest(text) + " " + file.toAbsolutePath());
    }

    List<String> subjects(Kind kind) throws IOException {
        String prefix = kind + " ";
        return lines().stream()
                .filter(line -> line.startsWith(prefix))
                .map(line -> line.substring(prefix.length()))
                .toList();
    }

    /** Returns the files that the setup has created and that still have the recorded content. */
    List<Path> unchangedFiles() throws IOException {
        Set<Path> files = new LinkedHashSet<>();
        for (String subject : subjects(Kind.FILE)) {
            String[] fields = subject.split(" ", 2);
            Path file = Path.of(fields[1]);
            if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
                    && digest(Files.readString(file, StandardCharsets.ISO_8859_1))
                            .equals(fields[0])) {
                files.add(file);
            }
        }
        return List.copyOf(files);
    }

    private static String digest(String text) {
        try {
            byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java runtime has SHA-256", e);
        }
    }

    private List<String> lines() throws IOException {
        return DurableFile.read(file()).orElse(List.of());
    }

    private Path file() {
        return dataPath.resolve("setup-changes");
    }
}
