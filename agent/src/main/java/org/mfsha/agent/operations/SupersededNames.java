package org.mfsha.agent.operations;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.config.Config;
import org.mfsha.node.control.OperationException;

/**
 * Records the names of the nodes that a forced new cluster has excluded, so that they are not given to new nodes. The
 * transport identifies a node by its name: if the old node returned, it would displace the new one instead of being
 * fenced.
 */
final class SupersededNames {
    private SupersededNames() {}

    private static Path file(Config config) {
        return config.local().dataPath().resolve("superseded-nodes");
    }

    static void add(Config config, List<String> names) throws IOException {
        List<String> all = new ArrayList<>(DurableFile.read(file(config)).orElse(List.of()));
        all.addAll(names);
        DurableFile.write(file(config), all);
    }

    /** Fails if a node of this name was excluded by a command on this node. */
    static void requireUnused(Config config, String name) throws OperationException {
        try {
            if (DurableFile.read(file(config)).orElse(List.of()).contains(name)) {
                throw new OperationException(name + " is the name of a node of the superseded cluster, which would "
                        + "disrupt this cluster if it returned: choose another name");
            }
        } catch (IOException e) {
            throw new OperationException("could not check the name " + name + ": " + e.getMessage());
        }
    }
}
