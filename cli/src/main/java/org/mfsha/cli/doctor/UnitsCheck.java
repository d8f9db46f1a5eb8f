package org.mfsha.cli.doctor;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.mfsha.node.checks.Check;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks that systemd will start the agent at the next boot, and will not start an unmanaged mfsmaster.
 *
 * @param enabledMasterUnit the unit through which systemd would start an unmanaged mfsmaster, if any
 * @param masterStartsAfterRemoval whether systemd would start an mfsmaster once mfsha is disabled or removed
 * @param unit the agent's unit: {@code mfsha}, or {@code mfsha@NAME} for an additional file system
 * @param agentInstalled whether mfsha's unit file is installed
 * @param agentEnabled whether the agent's unit is enabled
 */
public record UnitsCheck(
        Optional<String> enabledMasterUnit,
        boolean masterStartsAfterRemoval,
        String unit,
        boolean agentInstalled,
        boolean agentEnabled)
        implements Check {
    private static final String MASTER_UNIT = "moosefs-master";

    /**
     * Matches the configuration path of MooseFS's upstream unit {@code moosefs-master@NAME}
     * (systemd/moosefs-master@.service.in, 3.0.117 to 4.59.2).
     */
    private static final Pattern INSTANCE = Pattern.compile("/etc/mfs-([^/]+)/mfsmaster\\.cfg");

    /** The only data directory that the condition in {@code packaging/systemd/moosefs-master.conf} tests. */
    private static final Path DEFAULT_DATA_PATH = Path.of("/var/lib/mfsha");

    private static final Path CONFIG_DIRECTORY = Path.of("/etc/mfs");
    private static final String AGENT_UNIT = "mfsha.service";

    /**
     * Inspects the symbolic links that {@code systemctl enable} and {@code systemctl mask} create.
     *
     * @param root the file system root, {@code /} except in tests
     * @param configuration the agent's configuration file
     * @param masterCfg the value of {@code MASTER_CFG}
     * @param dataPath the value of {@code DATA_PATH}
     */
    static UnitsCheck of(Path root, Path configuration, Path masterCfg, Path dataPath) throws IOException {
        Path unitDirectory = root.resolve("etc/systemd/system");
        Matcher instance = INSTANCE.matcher(masterCfg.toString());
        String master = instance.matches() ? MASTER_UNIT + "@" + instance.group(1) : MASTER_UNIT;
        Path link = unitDirectory.resolve(master + ".service");
        boolean masked =
                Files.isSymbolicLink(link) && Files.readSymbolicLink(link).endsWith("null");
        boolean enabled = isEnabled(unitDirectory, master + ".service") && !masked;
        // The mfsha package installs a drop-in whose conditions prevent the unit from starting.
        boolean conditional = Files.exists(unitDirectory.resolve(master + ".service.d/mfsha.conf"));
        boolean installed = Files.exists(unitDirectory.resolve(AGENT_UNIT))
                || Files.exists(root.resolve("lib/systemd/system").resolve(AGENT_UNIT))
                || Files.exists(root.resolve("usr/lib/systemd/system").resolve(AGENT_UNIT));
        String unit = unitOf(configuration);
        return new UnitsCheck(
                enabled && !conditional ? Optional.of(master) : Optional.empty(),
                enabled && conditional && instanceName(configuration).isEmpty() && !dataPath.equals(DEFAULT_DATA_PATH),
                unit,
                installed,
                isEnabled(unitDirectory, unit + ".service"));
    }

    /**
     * Returns the agent's unit name. {@code mfsha@NAME} reads {@code /etc/mfs/NAME/mfsha.cfg}; see
     * {@code packaging/build}.
     */
    public static String unitOf(Path configuration) {
        return instanceName(configuration).map(name -> "mfsha@" + name).orElse("mfsha");
    }

    /**
     * Returns the instance name if the configuration belongs to an additional file system on this host. The clients of
     * such a file system do not use the host name {@code mfsmaster}, which belongs to the first file system.
     */
    static Optional<Path> instanceName(Path configuration) {
        Path directory = configuration.toAbsolutePath().normalize().getParent();
        return Optional.ofNullable(directory)
                .filter(path -> CONFIG_DIRECTORY.equals(path.getParent()))
                .map(Path::getFileName);
    }

    /**
     * Returns a copy that does not warn about a disabled agent unit. If no agent has ever run, enabling the unit is the
     * next setup step and is reported elsewhere.
     */
    UnitsCheck beforeFirstStart() {
        return new UnitsCheck(enabledMasterUnit, masterStartsAfterRemoval, unit, false, agentEnabled);
    }

    private static boolean isEnabled(Path units, String unit) throws IOException {
        if (!Files.isDirectory(units)) {
            return false;
        }
        try (DirectoryStream<Path> targets = Files.newDirectoryStream(units, "*.{wants,requires}")) {
            for (Path target : targets) {
                if (Files.exists(target.resolve(unit), LinkOption.NOFOLLOW_LINKS)) {
                    return true;
                }
            }
            return false;
        }
    }

    @Override
    public String subject() {
        return "systemd";
    }

    @Override
    public List<Problem> findings() {
        List<Problem> findings = new ArrayList<>();
        enabledMasterUnit.ifPresent(name -> findings.add(ProblemId.UNMANAGED_MASTER.local(
                "systemd will start an unmanaged mfsmaster on this host at the next boot, in addition to mfsha's",
                "that mfsmaster would serve outdated metadata or occupy the ports",
                mask(name))));
        if (masterStartsAfterRemoval) {
            findings.add(ProblemId.BOOT_CONFIG.local(
                    "systemd would start an mfsmaster on this host once mfsha is "
                            + "disabled or removed, because DATA_PATH is not " + DEFAULT_DATA_PATH,
                    "that mfsmaster would serve outdated metadata",
                    mask(MASTER_UNIT)));
        }
        if (agentInstalled && !agentEnabled) {
            findings.add(ProblemId.BOOT_CONFIG.local(
                    "systemd will not start mfsha on this host at the next boot",
                    "this node would not rejoin the cluster after a reboot",
                    "systemctl enable --now " + unit));
        }
        return List.copyOf(findings);
    }

    private static String mask(String unit) {
        return "systemctl mask " + unit + " (do not add --now while that mfsmaster is serving)";
    }
}
