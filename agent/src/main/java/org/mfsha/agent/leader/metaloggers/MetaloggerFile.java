package org.mfsha.agent.leader.metaloggers;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.status.KnownMetalogger;
import org.mfsha.node.status.StateFormat;

/** Stores the known metaloggers in {@code DATA_PATH/metaloggers}. Not thread-safe. */
final class MetaloggerFile {
    private static final Logger LOG = System.getLogger(MetaloggerFile.class.getName());
    private static final StateFormat<KnownMetalogger> FORMAT =
            new StateFormat<>("mfsha metaloggers 1", KnownMetalogger.class);

    private final Path file;

    MetaloggerFile(Path dataPath) {
        this.file = dataPath.resolve("metaloggers");
    }

    /** Returns the stored entries. A damaged file is only logged, because the other candidates have them too. */
    List<KnownMetalogger> load() {
        try {
            return FORMAT.read(file);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not read {0}; the agent will write it again: {1}", file, e.getMessage());
            return List.of();
        }
    }

    /** Replaces and fsyncs the file. */
    void save(List<KnownMetalogger> hosts) throws IOException {
        DurableFile.rewrite(file, FORMAT.lines(hosts));
    }
}
