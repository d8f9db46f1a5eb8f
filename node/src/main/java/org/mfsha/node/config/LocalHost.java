package org.mfsha.node.config;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.mfsha.linux.net.InterfaceAddresses;

/** Implements {@link Host} by querying the network interfaces and the file system of the local machine. */
final class LocalHost implements Host {
    private static final System.Logger LOG = System.getLogger(LocalHost.class.getName());
    private static final Set<PosixFilePermission> OWNER_ONLY = EnumSet.of(
            PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE, PosixFilePermission.OWNER_EXECUTE);

    @Override
    public List<AssignedAddress> addresses() {
        try {
            return NetworkInterface.networkInterfaces()
                    .flatMap(device -> device.getInterfaceAddresses().stream()
                            .filter(address -> address.getAddress() instanceof Inet4Address)
                            .map(address -> assigned(device, address)))
                    .toList();
        } catch (SocketException e) {
            LOG.log(System.Logger.Level.WARNING, "could not list the network interfaces of this host", e);
            return List.of();
        }
    }

    private static AssignedAddress assigned(NetworkInterface device, InterfaceAddress address) {
        return new AssignedAddress(
                device.getName(), (Inet4Address) address.getAddress(), address.getNetworkPrefixLength());
    }

    @Override
    public boolean hasAddress(InetAddress address) {
        try {
            return NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException e) {
            LOG.log(System.Logger.Level.WARNING, "could not look up the interface that has the address " + address, e);
            return false;
        }
    }

    @Override
    public boolean hasInterface(String name) {
        try {
            return NetworkInterface.getByName(name) != null;
        } catch (SocketException e) {
            LOG.log(System.Logger.Level.WARNING, "could not look up network interface " + name, e);
            return false;
        }
    }

    @Override
    public boolean hasOtherArp(String interfaceName) {
        try {
            return InterfaceAddresses.hasOtherArp(interfaceName);
        } catch (IOException e) {
            LOG.log(System.Logger.Level.WARNING, "could not look up the type of the interface " + interfaceName, e);
            return false;
        }
    }

    @Override
    public boolean isDirectory(Path path) {
        return Files.isDirectory(path);
    }

    @Override
    public boolean isExecutable(Path file) {
        return Files.isRegularFile(file) && Files.isExecutable(file);
    }

    @Override
    public boolean isReadable(Path file) {
        return Files.isRegularFile(file) && Files.isReadable(file);
    }

    @Override
    public boolean isAccessibleToOthers(Path file) {
        try {
            return !OWNER_ONLY.containsAll(Files.getPosixFilePermissions(file));
        } catch (IOException e) {
            LOG.log(System.Logger.Level.WARNING, "could not read the permissions of " + file, e);
            return true;
        }
    }
}
