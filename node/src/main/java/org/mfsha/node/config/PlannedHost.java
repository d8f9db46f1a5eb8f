package org.mfsha.node.config;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.mfsha.node.config.Host.AssignedAddress;

/** Describes a host as it will be when the setup has created the given files. */
record PlannedHost(Host host, Set<Path> newFiles) implements Host {
    @Override
    public List<AssignedAddress> addresses() {
        return host.addresses();
    }

    @Override
    public boolean hasAddress(InetAddress address) {
        return host.hasAddress(address);
    }

    @Override
    public boolean hasInterface(String name) {
        return host.hasInterface(name);
    }

    @Override
    public boolean hasOtherArp(String interfaceName) {
        return host.hasOtherArp(interfaceName);
    }

    @Override
    public boolean isDirectory(Path path) {
        return host.isDirectory(path);
    }

    @Override
    public boolean isExecutable(Path file) {
        return host.isExecutable(file);
    }

    @Override
    public boolean isReadable(Path file) {
        return newFiles.contains(file) || host.isReadable(file);
    }

    @Override
    public boolean isAccessibleToOthers(Path file) {
        return !newFiles.contains(file) && host.isAccessibleToOthers(file);
    }
}
