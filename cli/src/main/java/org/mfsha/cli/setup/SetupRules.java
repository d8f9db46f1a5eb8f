package org.mfsha.cli.setup;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Guide;

/** Decides whether hosts may form a new cluster whose agents are started at once. Performs no I/O. */
final class SetupRules {
    private SetupRules() {}

    /** An observation about a host. */
    enum Fact {
        /** The host is the one on which {@code mfsha init} runs, and supplies the metadata. */
        FIRST,
        NO_SYSTEMD,
        /** The host lacks the address of its node, and the setup would not add it. */
        WRONG_HOST,
        /** DATA_PATH has the state of an agent that this setup has not started, or that has seen a leader. */
        OLD_STATE,
        MASTER_RUNS,
        /** A master accepts connections at the name that the clients of this file system use by default. */
        NAME_IS_SERVED,
        HAS_METADATA,
        OUTDATED_METADATA,
        ADOPTION_PENDING,
        VIRTUAL_IP_AT_BOOT
    }

    /** Returns the reasons why a host cannot be set up, each with its remedy. */
    static List<String> obstacles(Config config, Set<Fact> facts) {
        boolean first = facts.contains(Fact.FIRST);
        boolean runs = facts.contains(Fact.MASTER_RUNS);
        Path installation = config.master().dataPath();
        List<String> found = new ArrayList<>();
        if (facts.contains(Fact.NO_SYSTEMD)) {
            found.add("systemd is not running, or has no unit for "
                    + config.source().file() + ": see " + Guide.SETUP_WITHOUT_SSH.reference());
        }
        if (facts.contains(Fact.WRONG_HOST)) {
            found.add("the host does not have the address of the node "
                    + config.cluster().self() + ": correct the name resolution, or specify the node as NAME@ADDRESS");
        }
        if (facts.contains(Fact.OLD_STATE)) {
            found.add(config.local().dataPath() + " has the data of another cluster: run `mfsha leave` on that host,"
                    + " or move the directory away if the host has no configuration");
        }
        if (!first && runs) {
            found.add("an mfsmaster is running in " + installation + ": if it is the current master, run `mfsha init`"
                    + " on that host; if it is not needed, stop it");
        } else if (!first && facts.contains(Fact.HAS_METADATA)) {
            found.add(installation + " has MooseFS metadata: if it is the current metadata, run `mfsha init` on that"
                    + " host; otherwise move metadata.mfs*, changelog.*.mfs and outdated-* to another directory");
        }
        if (first && !runs && facts.contains(Fact.NAME_IS_SERVED)) {
            found.add("a master serves at the name mfsmaster, but not from " + installation + " on this host: run"
                    + " `mfsha init` on its host. To set up a separate file system, see "
                    + Guide.SETUP_WITHOUT_SSH.reference());
        }
        if (first && facts.contains(Fact.OUTDATED_METADATA)) {
            found.add("the metadata in " + installation + " is outdated, because a cluster has served since it was"
                    + " written: add this host to that cluster with `mfsha join`, or see `mfsha init --import`");
        }
        if (!runs && facts.contains(Fact.ADOPTION_PENDING)) {
            found.add("the mfsmaster that is to be adopted is not running: start it");
        } else if (!runs && facts.contains(Fact.VIRTUAL_IP_AT_BOOT)) {
            found.add("the network configuration assigns the virtual IP at boot: remove it there"
                    + (first ? ", or start mfsmaster if it is to be adopted" : ""));
        }
        return found;
    }

    /**
     * Returns an obstacle if the unit's {@code ProtectSystem=full} would keep the agent from writing to a directory.
     *
     * @param readWritePaths the value of that property, as {@code systemctl show} prints it
     */
    static Optional<String> sandboxObstacle(String unit, String readWritePaths, List<Path> directories) {
        List<String> writable = Stream.of(readWritePaths.strip().split("\\s+", -1))
                .map(path -> path.replaceFirst("^[-+]+", ""))
                .toList();
        return directories.stream()
                .filter(directory -> directory.startsWith("/usr") || directory.startsWith("/etc"))
                .filter(directory -> writable.stream().noneMatch(directory::startsWith))
                .map(directory -> "-" + directory)
                .reduce((first, second) -> first + " " + second)
                .map(paths -> "the service " + unit + " may not write to all directories that it needs: run `systemctl"
                        + " edit " + unit + "`, and add the lines `[Service]` and `ReadWritePaths=" + paths + "`");
    }

    /** Returns an obstacle if two candidates have different versions of MooseFS. A witness has no version. */
    static Optional<String> versionObstacle(Optional<String> ofFirst, Optional<String> ofOther) {
        return ofFirst.flatMap(expected -> ofOther.filter(version -> !version.equals(expected))
                .map(version -> "MooseFS " + version + " is installed, but the first node has " + expected
                        + ": install the same version of moosefs-master on all candidates"));
    }
}
