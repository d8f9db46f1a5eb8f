package org.mfsha.cli.setup;

import java.io.IOException;
import java.net.Inet4Address;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.linux.LinuxException;
import org.mfsha.node.checks.NameResolutionCheck;
import org.mfsha.node.config.Host.AssignedAddress;
import org.mfsha.node.config.VirtualIpConfig;

/**
 * Derives the settings of a cluster's first node from the options of {@code mfsha init} and from this host's network
 * configuration. Does not modify the host.
 */
public final class ClusterInit {
    private static final Pattern ADDRESS_WITH_PREFIX = Pattern.compile("([^/]+)(?:/(\\d{1,2}))?");

    private final HostNetwork hostNetwork;
    private final Set<String> problems = new LinkedHashSet<>();

    private ClusterInit(HostNetwork hostNetwork) {
        this.hostNetwork = hostNetwork;
    }

    /**
     * Returns the settings by key. They are validated later, when the configuration is read.
     *
     * @throws SetupException listing every missing or unusable option
     */
    public static Map<String, String> settings(HostNetwork hostNetwork, InitOptions options) throws SetupException {
        var init = new ClusterInit(hostNetwork);
        Map<String, String> settings = init.buildSettings(options);
        if (!init.problems.isEmpty()) {
            throw new SetupException(String.join("\n", init.problems));
        }
        return settings;
    }

    private Map<String, String> buildSettings(InitOptions options) {
        String name = options.name().orElse(hostNetwork.hostName());
        Optional<String> self =
                members(options.candidates(), (other, spec) -> other.equals(name) && spec.contains("@")).stream()
                        .findFirst();
        Map<String, String> settings = new LinkedHashMap<>();
        settings.put("NODE_NAME", name);
        Optional<Inet4Address> virtualIp = resolveVirtualIp(options.virtualIp());
        if (virtualIp.isPresent()) {
            String firstInterface = options.extraSettings()
                    .getOrDefault("INTERFACE", "")
                    .split(",", -1)[0]
                    .strip();
            boolean isRouted = firstInterface.equals(VirtualIpConfig.LOOPBACK);
            Optional<String> listed = self.flatMap(entry -> newAddress(entry, virtualIp.get()));
            Optional<AssignedAddress> local = isRouted
                    ? Optional.empty()
                    : findLocalAddress(virtualIp.get(), options.address().or(() -> listed), name);
            if (options.address().isPresent() && (isRouted || self.isPresent())) {
                problems.add("--address cannot be combined with a routed virtual IP or with " + name
                        + "@ADDRESS: add the address with `ip address add`");
            }
            if (self.isEmpty()) {
                self = (isRouted ? onlyAddressExcept(virtualIp.get(), name) : local.map(AssignedAddress::address))
                        .map(address -> name + "@" + address.getHostAddress());
            }
            local.ifPresent(assigned -> settings.put("INTERFACE", assigned.interfaceName()));
            int prefix = prefix(options.virtualIp(), local);
            settings.put("VIRTUAL_IP", virtualIp.get().getHostAddress() + "/" + prefix);
        }
        // List this node first: it has the metadata, and only the first candidate may bring metadata into the cluster.
        List<String> candidates = new ArrayList<>();
        self.ifPresent(candidates::add);
        candidates.addAll(members(options.candidates(), (other, _) -> !other.equals(name)));
        if (candidates.size() < 2 && problems.isEmpty()) {
            problems.add("no other node could take over from " + name
                    + ": specify at least one more host that can run mfsmaster (--candidate NAME or NAME@ADDRESS)");
        }
        settings.put("CANDIDATES", String.join(", ", candidates));
        List<String> witnesses = members(options.witnesses(), (other, _) -> !other.equals(name));
        if (!witnesses.isEmpty()) {
            settings.put("WITNESSES", String.join(", ", witnesses));
        }
        settings.putAll(options.extraSettings());
        return settings;
    }

    private Optional<Inet4Address> resolveVirtualIp(Optional<String> option) {
        if (option.isEmpty()) {
            Optional<Inet4Address> master = hostNetwork.resolveMasterHost();
            if (master.isEmpty()) {
                problems.add("no virtual IP was specified, and the name " + NameResolutionCheck.DEFAULT_MASTER_HOST
                        + " does not resolve to a usable address on this host: specify an "
                        + "unused address in this host's subnet (--virtual-ip ADDRESS)");
            }
            return master;
        }
        Matcher parts = ADDRESS_WITH_PREFIX.matcher(option.get());
        Optional<Inet4Address> address =
                parts.matches() ? hostNetwork.resolver().resolve(parts.group(1)) : Optional.<Inet4Address>empty();
        if (address.isEmpty()) {
            problems.add("invalid virtual IP " + option.get()
                    + ": it is neither an IPv4 address nor a host name that resolves to one");
        }
        return address;
    }

    /**
     * Returns this host's only address other than the virtual IP. Used for a routed virtual IP, which is outside the
     * host's subnets, so it cannot be used to select an address and cannot be probed by ARP.
     */
    private Optional<Inet4Address> onlyAddressExcept(Inet4Address virtualIp, String name) {
        List<Inet4Address> local = hostNetwork.addresses().stream()
                .map(AssignedAddress::address)
                .filter(address -> !address.equals(virtualIp))
                .toList();
        if (local.size() == 1) {
            return Optional.of(local.getFirst());
        }
        problems.add(
                local.isEmpty()
                        ? "this host has no IPv4 address other than loopback addresses and the virtual IP"
                        : "this host has several addresses "
                                + local.stream()
                                        .map(Inet4Address::getHostAddress)
                                        .toList()
                                + ": specify the one at which the other nodes can reach it (--candidate " + name
                                + "@ADDRESS)");
        return Optional.empty();
    }

    /** Returns the address of a node's entry that is in the subnet of the virtual IP, if this host still lacks it. */
    private Optional<String> newAddress(String entry, Inet4Address virtualIp) {
        return Stream.of(entry.substring(entry.indexOf('@') + 1).split("\\+", -1))
                .filter(address -> hostNetwork
                        .resolveInSubnet(address, virtualIp)
                        .filter(own -> !hostNetwork.host().hasAddress(own.address()))
                        .isPresent())
                .findFirst();
    }

    private Optional<AssignedAddress> findLocalAddress(Inet4Address virtualIp, Optional<String> given, String name) {
        Optional<AssignedAddress> local = given.isPresent()
                ? hostNetwork.resolveInSubnet(given.get(), virtualIp)
                : hostNetwork.otherAddressInSubnet(virtualIp).or(() -> hostNetwork.resolveInSubnet(name, virtualIp));
        String address = virtualIp.getHostAddress();
        if (local.isPresent()) {
            findOtherOwner(virtualIp, local.get())
                    .ifPresent(other -> problems.add("the address " + address + " is in use by another host (" + other
                            + "): if mfsmaster runs on that host, run `mfsha init` there; "
                            + "otherwise choose an unused address (--virtual-ip ADDRESS)"));
            Inet4Address own = local.get().address();
            if (!hostNetwork.host().hasAddress(own)) {
                findOtherOwner(own, local.get())
                        .ifPresent(other -> problems.add("the address " + own.getHostAddress()
                                + " is in use by another host (" + other
                                + "): choose an unused address for this host (--address ADDRESS)"));
            }
            return local;
        }
        Optional<AssignedAddress> network = hostNetwork.networkOf(virtualIp);
        if (network.isPresent() && given.isPresent()) {
            problems.add("invalid --address " + given.get() + ": specify a host address in the subnet of "
                    + network.get().cidr() + " other than the virtual IP, without a prefix length");
        } else if (network.isPresent()) {
            problems.add(address
                    + " is this host's only address in its subnet, but the virtual IP must be able to move "
                    + "to another host. Either keep it as the virtual IP, so that nothing changes for "
                    + "clients, and give this host an unused address of that subnet (--address ADDRESS), "
                    + "or choose an unused address as the virtual IP (--virtual-ip ADDRESS) and make the name "
                    + NameResolutionCheck.DEFAULT_MASTER_HOST
                    + " resolve to it.");
        } else {
            problems.add("the virtual IP " + address + " is not in any subnet of this host, whose addresses are "
                    + String.join(
                            ", ",
                            hostNetwork.addresses().stream()
                                    .map(other -> other.address().getHostAddress() + "/" + other.prefixLength())
                                    .toList()));
        }
        return Optional.empty();
    }

    private Optional<String> findOtherOwner(Inet4Address virtualIp, AssignedAddress local) {
        try {
            return hostNetwork.addressProbe().findOwner(virtualIp, local.interfaceName());
        } catch (IOException e) {
            problems.add("could not send an ARP probe on " + local.interfaceName() + " for "
                    + virtualIp.getHostAddress() + " (" + e.getMessage() + ")"
                    + (e instanceof LinuxException ? "; run this command as root" : ""));
            return Optional.empty();
        }
    }

    private static int prefix(Optional<String> option, Optional<AssignedAddress> local) {
        return option.map(ADDRESS_WITH_PREFIX::matcher)
                .filter(Matcher::matches)
                .flatMap(parts -> Optional.ofNullable(parts.group(2)))
                .map(Integer::parseInt)
                .or(() -> local.map(AssignedAddress::prefixLength))
                .orElse(32);
    }

    /**
     * Resolves node specifications of the form {@code NAME} or {@code NAME@ADDRESS} to {@code NAME@IP} entries.
     *
     * @param filter selects the nodes to include, given the node name and the complete specification
     */
    private List<String> members(List<String> specs, BiPredicate<String, String> filter) {
        List<String> members = new ArrayList<>();
        for (String spec : specs) {
            int at = spec.indexOf('@');
            String host = at < 0 ? spec : spec.substring(at + 1);
            String name = nameOf(spec);
            if (name.equals("root") || spec.matches("[0-9]+(\\.[0-9]+){3}")) {
                problems.add(spec + " does not name a node: specify it as NAME or NAME@ADDRESS, such as m2@10.77.0.12");
            } else if (filter.test(name, spec)) {
                // Address lists and IPv6 addresses are passed through, and validated when the configuration is read.
                Optional<String> address = host.contains("+") || host.contains(":")
                        ? Optional.of(host)
                        : hostNetwork
                                .resolver()
                                .resolve(host)
                                .filter(found -> !found.isLoopbackAddress())
                                .map(Inet4Address::getHostAddress);
                if (address.isEmpty()) {
                    problems.add(host
                            + " does not resolve to the address of another host: "
                            + "specify the node as NAME@ADDRESS, for example "
                            + name + "@10.77.0.12");
                }
                address.map(found -> name + "@" + found).ifPresent(members::add);
            }
        }
        return members;
    }

    /** Returns the name of the node that is specified as {@code NAME@ADDRESS} or by its host name. */
    static String nameOf(String spec) {
        return spec.replaceFirst(spec.contains("@") ? "@.*" : "\\..*", "");
    }
}
