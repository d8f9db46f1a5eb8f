package org.mfsha.node.installation;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.mfsha.linux.net.ArpSocket;
import org.mfsha.linux.net.InterfaceAddresses;
import org.mfsha.linux.net.MacAddress;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Host;
import org.mfsha.node.config.Host.AssignedAddress;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Records that the operator's own mfsmaster serves the file system until {@code mfsha adopt}, even across a reboot.
 * While the file exists, systemd starts that mfsmaster (packaging/systemd/moosefs-master.conf). The agent then neither
 * takes over by itself nor removes the virtual IP. It deletes the file before it kills that mfsmaster.
 *
 * <p>The file also lists the addresses that the host needs until then. Its boot configuration has the virtual IP before
 * the operator's edit, and the host's new address after it, so the agent adds the other one. Thread-safe.
 *
 * @param file is beside the configuration file, because systemd does not know DATA_PATH
 */
public record PendingAdoption(Path file) {
    /** The name of the file. */
    public static final String NAME = "mfsha.awaiting-adoption";

    private static final Logger LOG = System.getLogger(PendingAdoption.class.getName());
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration ARP_TIMEOUT = Duration.ofMillis(300);

    /** Ensures that no address is added once {@link #delete} has returned. */
    private static final Object LOCK = new Object();

    /** Returns the record of the configured node, which need not exist. */
    public static PendingAdoption of(Config config) {
        return new PendingAdoption(config.source().file().toAbsolutePath().resolveSibling(NAME));
    }

    /** Returns whether the adoption is pending. */
    public boolean exists() {
        return Files.exists(file);
    }

    /** Creates the file durably, with the addresses that the agent must keep on this host. */
    public void write(List<AssignedAddress> addresses) throws IOException {
        List<String> lines = new ArrayList<>(List.of("Until `mfsha adopt`, this host runs a plain mfsmaster and has:"));
        addresses.forEach(address -> lines.add(address.text()));
        DurableFile.write(file, lines);
    }

    /** Returns the addresses that the agent keeps on this host; none if the file does not exist. */
    public List<AssignedAddress> addresses() throws IOException {
        return DurableFile.read(file).orElse(List.of()).stream()
                .skip(1)
                .map(AssignedAddress::parse)
                .toList();
    }

    /** Deletes the file durably, if it exists. */
    public void delete() throws IOException {
        synchronized (LOCK) {
            if (exists()) { // The directory may be read-only otherwise.
                Files.delete(file);
                DurableFile.fsyncParent(file);
            }
        }
    }

    /** Starts a thread that adds the missing addresses, and ends with the permit, when the cluster has a leader. */
    public void keepAddresses(ImportPermit permit) {
        if (exists()) {
            Workers.startOptional("setup-addresses", Workers.Priority.NORMAL, () -> addMissingAddresses(permit));
        }
    }

    private void addMissingAddresses(ImportPermit permit) throws InterruptedException {
        List<AssignedAddress> previous = List.of();
        String lastFailure = "";
        while (permit.isGranted()) {
            List<AssignedAddress> current = Host.local().addresses();
            try {
                synchronized (LOCK) {
                    for (AssignedAddress address : missing(addresses(), previous, current)) {
                        assign(address);
                        LOG.log(Level.INFO, "added the address {0}, which {1} lists", address.text(), file);
                    }
                }
            } catch (IOException e) {
                if (!lastFailure.equals(Failures.message(e))) {
                    lastFailure = Failures.message(e);
                    LOG.log(Level.ERROR, "could not add the addresses in {0}; retrying: {1}", file, lastFailure);
                }
            }
            previous = current;
            Thread.sleep(INTERVAL);
        }
    }

    /**
     * Returns the addresses to add now. An interface must first have addresses that did not change between two
     * observations, because ifupdown fails, and sets no routes, if an address that it assigns already exists.
     */
    static List<AssignedAddress> missing(
            List<AssignedAddress> needed, List<AssignedAddress> previous, List<AssignedAddress> current) {
        if (!Set.copyOf(previous).equals(Set.copyOf(current))) {
            return List.of();
        }
        return needed.stream()
                .filter(each -> current.stream().noneMatch(own -> own.address().equals(each.address())))
                .filter(each ->
                        current.stream().anyMatch(own -> own.interfaceName().equals(each.interfaceName())))
                .toList();
    }

    /**
     * Adds an address to its interface until the next boot, and announces it.
     *
     * @throws IOException also if another host has the address
     */
    public static void assign(AssignedAddress address) throws IOException {
        try (ArpSocket arp = ArpSocket.open(address.interfaceName())) {
            Optional<MacAddress> owner = arp.probe(address.address(), ARP_TIMEOUT);
            if (!Host.local().hasAddress(address.address())) {
                if (owner.isPresent()) {
                    throw new IOException("the address " + address.cidr() + " is in use by another host (" + owner.get()
                            + "): remove it there");
                }
                InterfaceAddresses.add(address.interfaceName(), address.address(), address.prefixLength());
                arp.announce(address.address());
            }
        }
    }
}
