package org.mfsha.agent.master;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.Printable;

/**
 * Writes the output of an mfsmaster to a log file, and retains one rotated file. Lines that cannot be written are
 * dropped, because the agent must continue to read the output to detect that mfsmaster is serving. Not thread-safe.
 */
final class MasterLog {
    private static final Logger LOG = System.getLogger(MasterLog.class.getName());

    private final Path file;
    private final long maxBytes;
    private boolean failed;

    /**
     * @param file the file that lines are appended to
     * @param maxBytes the size at which the file is renamed to {@code NAME.old}, replacing the previously rotated
     *     file
     */
    MasterLog(Path file, long maxBytes) {
        this.file = file;
        this.maxBytes = maxBytes;
    }

    /**
     * Appends a line. The file is reopened for each line: mfsmaster logs little, and logging then resumes as soon as a
     * full disk has free space again.
     */
    void add(String line) {
        // mfsmaster logs file names and other text from clients, which is usually UTF-8.
        String decoded = new String(line.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
        byte[] bytes = (Printable.of(decoded) + "\n").getBytes(StandardCharsets.UTF_8);
        try {
            if (Files.exists(file) && Files.size(file) >= maxBytes) {
                Files.move(file, file.resolveSibling(file.getFileName() + ".old"), StandardCopyOption.REPLACE_EXISTING);
            }
            DurableFile.append(file, bytes);
            failed = false;
        } catch (IOException e) {
            if (!failed) {
                LOG.log(Level.WARNING, "could not write the output of mfsmaster to its log file: {0}", e.toString());
            }
            failed = true;
        }
    }
}
