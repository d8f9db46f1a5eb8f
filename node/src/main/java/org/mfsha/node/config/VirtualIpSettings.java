package org.mfsha.node.config;

import java.net.Inet4Address;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Parses VIRTUAL_IP and INTERFACE, two lists whose items are paired by position. */
final class VirtualIpSettings {
    /** The guard has room for this many addresses (MAX_ADDRESSES, guard.h). */
    private static final int MAX_ADDRESSES = 8;

    private static final String EXAMPLE = "an IPv4 address with a prefix length, such as 10.77.0.100/24";

    private VirtualIpSettings() {}

    /** Returns the virtual IPs, or an empty list if there are none or a problem was reported. */
    static List<VirtualIpConfig> parse(Settings settings, Optional<Node> self, Host host) {
        List<String> items = items(settings, Key.VIRTUAL_IP);
        List<String> interfaces = items(settings, Key.INTERFACE);
        if (items.isEmpty() && self.map(node -> node.kind().hasReplica()).orElse(true)) {
            settings.report(Key.VIRTUAL_IP, "VIRTUAL_IP is not set", "set it to " + EXAMPLE);
        } else if (items.size() > MAX_ADDRESSES) {
            settings.report(
                    Key.VIRTUAL_IP,
                    "VIRTUAL_IP lists " + items.size() + " addresses",
                    "reduce the list to at most " + MAX_ADDRESSES);
        } else if (!items.isEmpty() && interfaces.size() > items.size()) {
            settings.report(
                    Key.INTERFACE,
                    "INTERFACE lists more interfaces than VIRTUAL_IP lists addresses",
                    "list one interface for each address, in the same order");
        }
        List<VirtualIpConfig> virtualIps = new ArrayList<>();
        for (String item : items) {
            String[] parts = item.split("/", -1);
            Optional<Inet4Address> address = parts.length == 2 ? ValueType.parseIpv4(parts[0]) : Optional.empty();
            Optional<Long> prefix =
                    ValueType.parseLong(parts[parts.length - 1]).filter(bits -> bits >= 1 && bits <= 32);
            if (address.isEmpty() || prefix.isEmpty()) {
                settings.report(
                        Key.VIRTUAL_IP,
                        "VIRTUAL_IP = " + item + " is not in the form ADDRESS/PREFIX",
                        "use " + EXAMPLE);
                return List.of();
            }
            if (virtualIps.stream().anyMatch(earlier -> earlier.address().equals(address.get()))) {
                settings.report(Key.VIRTUAL_IP, "VIRTUAL_IP lists " + parts[0] + " twice", "remove one of them");
            }
            String device = interfaces.stream()
                    .skip(virtualIps.size())
                    .findFirst()
                    .or(() -> virtualIps.isEmpty()
                            ? self.flatMap(node -> host.interfaceOf(node, address))
                            : interfaceInSubnetOf(address.get(), host))
                    .orElse(virtualIps.isEmpty() ? "" : VirtualIpConfig.UNKNOWN_INTERFACE);
            virtualIps.add(new VirtualIpConfig(address.get(), Math.toIntExact(prefix.get()), device));
        }
        return virtualIps;
    }

    private static List<String> items(Settings settings, Key<String> key) {
        return Stream.of(settings.value(key))
                .filter(text -> !text.isEmpty())
                .flatMap(text -> Stream.of(text.split(",", -1)))
                .map(String::strip)
                .toList();
    }

    private static Optional<String> interfaceInSubnetOf(Inet4Address virtualIp, Host host) {
        return host.addresses().stream()
                .filter(assigned -> assigned.subnetContains(virtualIp))
                .map(Host.AssignedAddress::interfaceName)
                .findFirst();
    }
}
