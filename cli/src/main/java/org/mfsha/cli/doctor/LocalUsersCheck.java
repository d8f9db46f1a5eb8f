package org.mfsha.cli.doctor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.node.checks.Check;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Key;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.storage.ProtectedPaths;

/**
 * Checks the two assumptions on which the agent's safety against other users of this host rests: only root can modify
 * the paths that the agent uses, and the kernel restricts hard links.
 *
 * @param weaknesses the ways in which other users can modify these paths; see {@link ProtectedPaths#weakness}
 * @param hardLinksUnprotected whether mfsmaster's user can link any file of root into a replica, where the agent would
 *     write to it or change its owner (proc_sys_fs(5), protected_hardlinks)
 */
record LocalUsersCheck(List<String> weaknesses, boolean hardLinksUnprotected) implements Check {
    /**
     * Examines the paths in the configuration and the kernel's setting for hard links, and returns the check of these
     * facts.
     *
     * @param proc the mount point of procfs
     */
    static LocalUsersCheck of(Config config, Path proc) throws IOException {
        boolean hasReplica = config.cluster().self().kind().hasReplica();
        List<Path> paths = new ArrayList<>(List.of(
                config.source().file(),
                config.local().keyFile(),
                config.local().dataPath(),
                config.local().controlSocket()));
        if (hasReplica) {
            paths.addAll(List.of(
                    config.master().cfg(),
                    config.master().program(),
                    config.local().guardProgram(),
                    config.value(Key.HOOKS_PATH)));
        }
        List<String> weaknesses = new ArrayList<>();
        for (Path path : paths) {
            ProtectedPaths.weakness(path).ifPresent(weaknesses::add);
        }
        return new LocalUsersCheck(
                weaknesses.stream().distinct().toList(),
                hasReplica
                        && Files.readString(proc.resolve("sys/fs/protected_hardlinks"))
                                .strip()
                                .equals("0"));
    }

    @Override
    public String subject() {
        return "protection from local users";
    }

    @Override
    public List<Problem> findings() {
        List<Problem> findings = new ArrayList<>();
        weaknesses.forEach(weakness -> findings.add(ProblemId.PATH_UNPROTECTED.local(
                weakness + ", on which mfsha's configuration, programs or data depend",
                "the agent runs as root, so any user who can modify that path can take over this host",
                "let only root modify that path, or move the files elsewhere")));
        if (hardLinksUnprotected) {
            findings.add(ProblemId.PATH_UNPROTECTED.local(
                    "fs.protected_hardlinks is 0 on this host",
                    "mfsmaster's user could make the agent change any file on the file system of DATA_PATH",
                    "run `sysctl -w fs.protected_hardlinks=1`, and add the setting to /etc/sysctl.d"));
        }
        return List.copyOf(findings);
    }
}
