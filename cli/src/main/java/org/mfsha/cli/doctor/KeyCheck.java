package org.mfsha.cli.doctor;

import java.nio.file.Path;
import java.util.List;
import org.mfsha.node.checks.Check;
import org.mfsha.node.key.ClusterKey;
import org.mfsha.node.key.KeyException;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Failures;

/**
 * Checks that the cluster key file on this node is usable, and reports the key's fingerprint.
 *
 * @param fingerprint identical on all nodes that have the same key; an empty string if the file is unusable
 * @param rotating whether the file also contains an old key
 * @param error the reason why the file is unusable, or an empty string if it is usable
 */
record KeyCheck(String fingerprint, boolean rotating, String error) implements Check {
    static KeyCheck of(Path file) {
        try {
            List<ClusterKey> keys = KeyFile.read(file);
            return new KeyCheck(keys.getFirst().fingerprint(), keys.size() > 1, "");
        } catch (KeyException e) {
            return new KeyCheck("", false, Failures.message(e));
        }
    }

    @Override
    public String subject() {
        return "key " + fingerprint;
    }

    @Override
    public List<Problem> findings() {
        if (rotating) {
            return List.of(ProblemId.KEY_ROTATION_UNFINISHED.local(
                    "the rotation of the cluster key is not finished",
                    "the old key still grants access to this node",
                    "run `mfsha rotate-key finish`"));
        }
        return error.isEmpty()
                ? List.of()
                : List.of(ProblemId.CONFIG_ERROR.local(error, "all nodes need the same key file, with mode 0600"));
    }
}
