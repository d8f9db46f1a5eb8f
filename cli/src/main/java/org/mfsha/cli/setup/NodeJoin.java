package org.mfsha.cli.setup;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterUser;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.storage.Ownership;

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

    /** Returns the content of the token's MooseFS configuration files that this host lacks. A witness needs none. */
    static Map<Path, String> missingFiles(JoinToken token, Map<String, String> settings)
            throws IOException, SetupException {
        Node self = findByName(ConfigReader.nodes(settings), settings.getOrDefault("NODE_NAME", ""));
        String masterText = token.files().get(SettingsFile.MASTER);
        Map<Path, String> missing = new LinkedHashMap<>();
        if (!self.kind().hasReplica() || masterText == null) {
            return missing;
        }
        Path masterCfg = NewNode.masterCfg(settings);
        MasterConfigFile master =
                Files.exists(masterCfg) ? MasterConfigFile.read(masterCfg) : MasterConfigFile.parse(masterText);
        // mfsmaster.cfg comes first, because it names the owner of the others.
        for (SettingsFile file : Stream.concat(Stream.of(SettingsFile.MASTER), Stream.of(SettingsFile.values()))
                .distinct()
                .toList()) {
            Path target = file.path(masterCfg, master);
            String text = token.files().get(file);
            if (text != null && Files.notExists(target, LinkOption.NOFOLLOW_LINKS)) {
                missing.put(target, text);
            }
        }
        return missing;
    }

    /** Creates one of the {@link #missingFiles}, which must be created in their order. */
    static void createFile(Path target, String text, Path masterCfg) throws IOException {
        MasterConfigFile master =
                target.equals(masterCfg) ? MasterConfigFile.parse(text) : MasterConfigFile.read(masterCfg);
        Ownership ownership = Ownership.of(MasterUser.of(master));
        createParents(target.toAbsolutePath());
        // The fsync precedes the rename, because a repeated setup would keep a file that a power failure has emptied.
        DurableFile.replaceUnsynced(
                target, DurableFile.OWNER_ONLY, Content.of(text, StandardCharsets.ISO_8859_1), temporary -> {
                    ownership.grantRead(temporary);
                    DurableFile.fsyncFile(temporary);
                });
        DurableFile.fsyncParent(target);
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
