package org.mfsha.lab.regression;

import java.nio.file.Path;
import java.util.List;

/** Searches an agent's archive, whose files may or may not have been compressed yet. */
final class ArchiveSearch {
    private ArchiveSearch() {}

    /** Returns a command that succeeds if the text occurs in any plain or zstd-compressed file under the directory. */
    static List<String> search(String text, Path directory) {
        String script = "grep -rqF -- \"$1\" \"$0\""
                + " || find \"$0\" -name '*.zst' -exec zstd -qdcf {} + | grep -qF -- \"$1\"";
        return List.of("sh", "-c", script, directory.toString(), text);
    }
}
