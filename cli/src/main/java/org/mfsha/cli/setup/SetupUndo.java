package org.mfsha.cli.setup;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.node.checks.BootEdit;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Host;
import org.mfsha.node.config.Host.AssignedAddress;
import org.mfsha.node.installation.ImportPermit;
import org.mfsha.node.installation.OutdatedInstallation;
import org.mfsha.node.installation.PendingAdoption;
import org.mfsha.node.workers.Failures;

/**
 * Reverts the changes in a {@link SetupLog} for {@code mfsha leave}. Every method can be repeated. A failure is only
 * reported, because it must not keep the host from leaving.
 *
 * @param output receives messages for the operator
 */
record SetupUndo(Config config, SetupLog log, Scope scope, Consumer<String> output) {
    /** The changes that can be reverted without harm. */
    enum Scope {
        /** The cluster has never served, so the host returns to its state before the setup. */
        ALL,
        /** The cluster has ended. The master may have moved, so addresses, its files and its unit stay as they are. */
        DELAYS,
        /** The cluster continues, and a chunkserver on this host must still reconnect quickly. */
        NONE;

        static Scope of(boolean mayHaveServed, boolean dissolved) {
            if (dissolved) {
                return DELAYS;
            }
            return mayHaveServed ? NONE : ALL;
        }
    }

    /** Reverts everything except the new files. */
    void revertSettings() throws InterruptedException {
        try {
            for (String file : log.subjects(SetupLog.Kind.DELAY)) {
                if (scope == Scope.NONE) {
                    output.accept("Kept " + ReconnectionDelay.SETTING + " in " + file + ", for the remaining cluster.");
                } else {
                    new ReconnectionDelay(Path.of(file)).restore(config.master().program());
                    output.accept("Restored the reconnection delay in " + file + ".");
                }
            }
            if (scope == Scope.ALL) {
                for (String unit : log.subjects(SetupLog.Kind.DISABLED)) {
                    enable(unit);
                }
                for (String address : log.subjects(SetupLog.Kind.ADDRESS)) {
                    remove(AssignedAddress.parse(address));
                }
            }
        } catch (IOException e) {
            warn(e);
        }
    }

    /** Deletes the new files. This comes last, because a repeated {@code mfsha leave} needs mfsmaster.cfg. */
    void deleteFiles() {
        try {
            if (scope == Scope.ALL) {
                for (Path file : log.unchangedFiles()) {
                    Files.delete(file);
                    output.accept("Deleted " + file + ", which the setup had created.");
                }
            }
        } catch (IOException e) {
            warn(e);
        }
    }

    /** Deletes the files that precede the configuration of a first node. */
    void withdrawImport() {
        try {
            ImportPermit.of(config).withdraw();
            PendingAdoption.of(config).delete();
        } catch (IOException e) {
            warn(e);
        }
    }

    private void enable(String unit) throws IOException, InterruptedException {
        if (new OutdatedInstallation(config.master().dataPath()).hasMetadata()) {
            output.accept("The service " + unit + " stays disabled, because its metadata may be outdated.");
        } else if (Programs.property(unit, "LoadState").equals("loaded")) {
            Programs.run("systemctl", "enable", "--no-reload", unit);
            output.accept("Enabled the service " + unit + " again.");
        }
    }

    private void remove(AssignedAddress added) throws IOException, InterruptedException {
        Inet4Address address = added.address();
        if (!Host.local().hasAddress(address)) {
            return;
        }
        Optional<String> reason = reasonToKeep(
                config.virtualIpAddresses().contains(address),
                BootEdit.isAssignedAtBoot(address),
                !TcpConnections.established(
                                Path.of("/proc/self"),
                                each -> address.equals(each.local().getAddress()))
                        .isEmpty(),
                Programs.run("ip", "-4", "-oneline", "address", "show", "secondary", "to", address.getHostAddress())
                        .isEmpty());
        if (reason.isPresent()) {
            output.accept("Kept the address " + added.text() + ", because " + reason.get() + ".");
        } else {
            Programs.run("ip", "address", "delete", added.cidr(), "dev", added.interfaceName());
            output.accept("Removed the address " + added.text() + ".");
        }
    }

    /** Returns why an address that the setup has added must stay on its interface; empty if it can be removed. */
    static Optional<String> reasonToKeep(boolean isVirtualIp, boolean atBoot, boolean inUse, boolean isPrimary) {
        if (isVirtualIp) {
            return Optional.of("clients may have been directed to it");
        }
        if (atBoot) {
            return Optional.of("the boot configuration assigns it");
        }
        if (inUse) {
            return Optional.of("connections are using it");
        }
        return isPrimary ? Optional.of("its removal could remove other addresses and routes") : Optional.empty();
    }

    /** Warns if the plain mfsmaster would lack its address after a reboot, now that no agent adds it. */
    void checkBootConfiguration() {
        try {
            for (Inet4Address virtualIp : config.virtualIpAddresses()) {
                if (!BootEdit.isAssignedAtBoot(virtualIp)) {
                    output.accept("WARNING: the boot configuration does not seem to assign "
                            + virtualIp.getHostAddress() + ". If clients use that address, add it before a reboot.");
                }
            }
        } catch (IOException e) {
            warn(e);
        }
    }

    private void warn(IOException failure) {
        output.accept("WARNING: could not undo all changes that the file setup-changes in " + log.dataPath()
                + " lists: " + Failures.message(failure));
    }
}
