package org.mfsha.agent.admin.doctor;

import java.nio.file.Path;
import java.util.List;
import org.mfsha.agent.cluster.crypto.KeyException;
import org.mfsha.agent.cluster.crypto.KeyFile;

/**
 * Checks that the cluster key file on this node is usable, and reports the key's fingerprint.
 *
 * @param fingerprint identical on all nodes that have the same key; an empty string if the file is unusable
 * @param error the reason why the file is unusable, or an empty string if it is usable
 */
record KeyCheck(String fingerprint, String error) implements Check {
    static KeyCheck of(Path file) {
        try {
            return new KeyCheck(KeyFile.read(file).fingerprint(), "");
        } catch (KeyException e) {
            return new KeyCheck("", e.getMessage());
        }
    }

    @Override
    public String subject() {
        return "key " + fingerprint;
    }

    @Override
    public List<Finding> findings() {
        return error.isEmpty() ? List.of() : List.of(Finding.critical(error, "", ""));
    }
}
