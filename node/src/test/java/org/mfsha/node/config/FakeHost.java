package org.mfsha.node.config;

import java.net.Inet4Address;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Fake {@link Host} that passes all configuration checks unless a test modifies its fields. */
public final class FakeHost implements Host {
    final List<AssignedAddress> addresses = new ArrayList<>(List.of(
            assigned("lo", "127.0.0.1", 8), assigned("eth0", "10.77.0.11", 24), assigned("eth1", "10.88.0.1", 24)));
    final Set<Path> missing = new HashSet<>();
    boolean keyAccessibleToOthers;

    static AssignedAddress assigned(String name, String address, int prefix) {
        return new AssignedAddress(name, Inet4Address.ofLiteral(address), prefix);
    }

    @Override
    public List<AssignedAddress> addresses() {
        return addresses;
    }

    @Override
    public boolean hasInterface(String name) {
        return addresses.stream().anyMatch(address -> address.interfaceName().equals(name));
    }

    @Override
    public boolean hasOtherArp(String interfaceName) {
        return interfaceName.startsWith("ib");
    }

    @Override
    public boolean isDirectory(Path path) {
        return !missing.contains(path);
    }

    @Override
    public boolean isExecutable(Path file) {
        return !missing.contains(file);
    }

    @Override
    public boolean isReadable(Path file) {
        return !missing.contains(file);
    }

    @Override
    public boolean isAccessibleToOthers(Path file) {
        return keyAccessibleToOthers;
    }
}
