package org.mfsha.agent.cli.setup;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.agent.config.ConfigReader;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.config.SettingsFile;
import org.mfsha.agent.master.ConfigStore;
import org.mfsha.agent.storage.Ownership;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterUser;
import org.mfsha.moosefs.files.DurableFile;

/** Derives the settings of a joining node from a join token and from this host's addresses, for {@code mfsha join}. */
public final class NodeJoin {
    private NodeJoin() {}

    /**
     * Returns this node's settings by key.
     *
     * @param name this node's name in the cluster; by default, the node that has one of this host's addresses
     * @param overrides settings that override those in the token
     * @throws SetupException if this host cannot be identified as one of the cluster's nodes
     */
    public static Map<String, String> settings(
            HostNetwork hostNetwork, JoinToken token, Optional<String> name, Map<String, String> overrides)
            throws SetupException {
        Map<String, String> settings = new LinkedHashMap<>(token.settings());
        settings.putAll(overrides);
        List<Node> nodes = ConfigReader.nodes(settings);
        Node self = name.isPresent() ? findByName(nodes, name.get()) : findByLocalAddress(hostNetwork, nodes);
        settings.put("NODE_NAME", self.name());
        hostNetwork
                .host()
                .interfaceOf(self, ConfigReader.virtualIp(settings))
                .ifPresent(device -> settings.putIfAbsent("INTERFACE", device));
        return settings;
    }

    /**
     * Creates those of the token's MooseFS configuration files that this host lacks. Does nothing for a witness.
     *
     * @param created receives each new file, so that the caller can delete it after a failure
     */
    public static void createMooseFsFiles(JoinToken token, Map<String, String> settings, List<Path> created)
            throws IOException, SetupException {
        Node self = findByName(ConfigReader.nodes(settings), settings.getOrDefault("NODE_NAME", ""));
        String masterText = token.files().get(SettingsFile.MASTER);
        if (!self.kind().hasReplica() || masterText == null) {
            return;
        }
        Path masterCfg = NewNode.masterCfg(settings);
        // mfsmaster.cfg comes first, because it has the paths of the others.
        for (SettingsFile file : Stream.concat(Stream.of(SettingsFile.MASTER), Stream.of(SettingsFile.values()))
                .distinct()
                .toList()) {
            Path target = file.path(masterCfg);
            String text = token.files().get(file);
            if (text != null && Files.notExists(target, LinkOption.NOFOLLOW_LINKS)) {
                MasterConfigFile master = file == SettingsFile.MASTER
                        ? MasterConfigFile.parse(masterText)
                        : MasterConfigFile.read(masterCfg);
                createParents(target.toAbsolutePath());
                ConfigStore.writeForMaster(target, text, Ownership.of(MasterUser.of(master)));
                created.add(target);
                DurableFile.fsyncFile(target);
                DurableFile.fsyncParent(target);
            }
        }
    }

    /** mfsmaster's user must be able to enter the directories, regardless of the umask. */
    private static void createParents(Path path) throws IOException {
        Path parent = requireNonNull(path.getParent());
        if (Files.notExists(parent)) {
            createParents(parent);
            Files.setPosixFilePermissions(Files.createDirectory(parent), PosixFilePermissions.fromString("rwxr-xr-x"));
        }
    }

    private static Node findByName(List<Node> nodes, String name) throws SetupException {
        return nodes.stream()
                .filter(node -> node.name().equals(name))
                .findFirst()
                .orElseThrow(
                        () -> new SetupException("the cluster has no node named " + name + "; its nodes are " + nodes));
    }

    private static Node findByLocalAddress(HostNetwork hostNetwork, List<Node> nodes) throws SetupException {
        List<Node> matching = nodes.stream()
                .filter(node -> node.addresses().all().stream()
                        .anyMatch(address -> !address.isLoopbackAddress()
                                && hostNetwork.host().hasAddress(address)))
                .toList();
        if (matching.size() != 1) {
            throw new SetupException("the addresses of this host match "
                    + (matching.isEmpty() ? "none" : "more than one")
                    + " of the cluster's nodes " + nodes
                    + ": specify the node name (`mfsha join NAME`), or correct the node list on the first node");
        }
        return matching.getFirst();
    }
}
