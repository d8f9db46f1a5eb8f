package org.mfsha.agent.setup;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.config.ConfigReader;
import org.mfsha.agent.config.Node;

/** Makes the configuration of a further node of what it is told and of where it stands. */
public final class Joining {
    private Joining() {}

    /**
     * The settings, by key.
     *
     * @param name as the cluster calls this node; the one that has an address of this host by default
     * @param more lines that are different here
     * @throws SetupException when this host is none of the cluster's nodes
     */
    public static Map<String, String> settings(
            Neighbourhood here, Invitation invitation, Optional<String> name, Map<String, String> more)
            throws SetupException {
        Map<String, String> settings = new LinkedHashMap<>(invitation.settings());
        settings.putAll(more);
        List<Node> nodes = ConfigReader.nodes(settings);
        Node self = name.isPresent() ? named(nodes, name.get()) : standing(here, nodes);
        settings.put("NODE_NAME", self.name());
        here.host()
                .interfaceOf(self, ConfigReader.sharedAddress(settings))
                .ifPresent(device -> settings.putIfAbsent("INTERFACE", device));
        return settings;
    }

    private static Node named(List<Node> nodes, String name) throws SetupException {
        return nodes.stream()
                .filter(node -> node.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new SetupException("the cluster has no node " + name + ", only " + nodes));
    }

    private static Node standing(Neighbourhood here, List<Node> nodes) throws SetupException {
        List<Node> mine = nodes.stream()
                .filter(node -> node.addresses().all().stream()
                        .anyMatch(own -> !own.isLoopbackAddress() && here.host().has(own)))
                .toList();
        if (mine.size() != 1) {
            throw new SetupException("this host has "
                    + (mine.isEmpty() ? "no address" : "addresses of several")
                    + " of the cluster's nodes, which are " + nodes
                    + ": say which one it is (mfsha join NAME), or correct the list on the first node");
        }
        return mine.getFirst();
    }
}
