package org.mfsha.cli.setup;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.VirtualIpConfig;

/**
 * Starts the plain mfsmaster for {@code mfsha leave --master}. Every method can be repeated. Not thread-safe.
 *
 * <p>Only {@link #prepare} may reload systemd. A reload runs systemd-fstab-generator, which resolves every mount point
 * in /etc/fstab, and therefore blocks systemd for 90 s if one of them is a MooseFS mount without a master.
 */
final class PlainMaster {
    private static final String UNIT = "moosefs-master";
    private static final Duration LOAD_TIMEOUT = Duration.ofHours(6);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final int POLLS_PER_UNIT_CHECK = 20;

    private final Config config;
    private final LeavingHost host;
    private final String temporaryUnit;
    private final Consumer<String> output;

    /**
     * Creates the object that starts the plain mfsmaster on this host, without starting it yet.
     *
     * @param agentUnit the name of the agent's unit, which distinguishes the file systems of a host
     */
    PlainMaster(Config config, LeavingHost host, String agentUnit, Consumer<String> output) {
        this.config = config;
        this.host = host;
        this.temporaryUnit = "mfsmaster-after-" + agentUnit.replace('@', '-');
        this.output = output;
    }

    /** Unmasks MooseFS's unit. Must be called only while the cluster serves. */
    void prepare() throws IOException, InterruptedException {
        if (host.hasMasterUnit() && property(UNIT, "LoadState").equals("masked")) {
            host.run("systemctl", "unmask", UNIT);
        }
    }

    private String property(String unit, String name) throws IOException, InterruptedException {
        return host.run("systemctl", "show", "--value", "--property=" + name, unit);
    }

    /**
     * Returns whether an mfsmaster on another host serves at the virtual IP.
     *
     * @throws IOException if another host has the address without serving, because its mfsmaster may be loading
     */
    boolean hasRival() throws IOException {
        // A failover manager may keep the address on any host, and a routed address cannot be probed with ARP.
        if (config.cluster().isExternal() || config.virtualIps().getFirst().isRouted()) {
            return host.isServedElsewhere();
        }
        Optional<String> owner = host.otherOwnerOfVirtualIp();
        if (owner.isPresent() && !host.isServedElsewhere()) {
            throw new IOException("the host with the hardware address " + owner.get() + " has the virtual IP. Remove"
                    + " it from that host unless an mfsmaster is loading there. Then run this command again");
        }
        return owner.isPresent();
    }

    /** Adds the virtual IP and starts mfsmaster, or prints how to do so. {@link #hasRival} must precede it. */
    void start() throws IOException, InterruptedException {
        String addresses = VirtualIpConfig.format(config.virtualIps());
        if (config.cluster().isExternal()) {
            output.accept("Stop the failover manager on all hosts, and then add " + addresses + " to this host.");
        } else {
            for (VirtualIpConfig virtualIp : config.virtualIps()) {
                host.run("ip", "address", "replace", virtualIp.cidr(), "dev", virtualIp.interfaceName());
            }
        }
        if (host.hasSystemd()) {
            startWithSystemd();
        } else {
            announce();
            output.accept("Start mfsmaster now: " + config.master().program() + " -c "
                    + config.master().cfg() + " start");
        }
        output.accept(
                "Add " + addresses + " to this host's boot configuration, and run `mfsha leave` on all other nodes.");
    }

    private void startWithSystemd() throws IOException, InterruptedException {
        String state = host.hasMasterUnit() ? property(UNIT, "LoadState") : "not-found";
        if (state.equals("masked")) {
            host.run("systemctl", "unmask", "--no-reload", UNIT);
            // If another unit refers to this one, it stays masked until systemd is reloaded.
            state = property(UNIT, "LoadState");
        }
        boolean temporary = !state.equals("loaded") || isActive(temporaryUnit);
        if (!temporary) {
            host.run("systemctl", "start", UNIT);
        } else if (!isActive(temporaryUnit) && !host.isMasterRunning()) {
            startInTemporaryUnit();
        }
        awaitListening(temporary ? temporaryUnit : UNIT);
        announce();
        if (state.equals("not-found")) {
            output.accept("Started mfsmaster in the temporary service " + temporaryUnit
                    + ". Make sure that it is also started at boot.");
            return;
        }
        host.run("systemctl", "enable", "--no-reload", UNIT);
        output.accept(
                temporary
                        ? "Started mfsmaster in the temporary service " + temporaryUnit + ", because " + UNIT
                                + " was masked. That service is now enabled, and is used from the next boot on."
                        : "Started and enabled the service " + UNIT + ".");
    }

    private void startInTemporaryUnit() throws IOException, InterruptedException {
        host.run(
                "systemd-run",
                "--quiet",
                "--collect",
                "--unit=" + temporaryUnit,
                "--property=TimeoutStopSec=infinity", // mfsmaster saves its metadata when it is stopped.
                "--property=KillMode=mixed",
                config.master().program().toString(),
                "-f",
                "-c",
                config.master().cfg().toString(),
                "start");
    }

    private boolean isActive(String unit) throws IOException, InterruptedException {
        return property(unit, "ActiveState").equals("active");
    }

    /**
     * Waits until mfsmaster listens on the client port. The state of the unit does not show that, because systemd
     * considers it started before mfsmaster has loaded its metadata.
     */
    private void awaitListening(String unit) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + LOAD_TIMEOUT.toNanos();
        for (int polls = 1; !host.isMasterListening(); polls++) {
            if (System.nanoTime() - deadline > 0 || (polls % POLLS_PER_UNIT_CHECK == 0 && !isActive(unit))) {
                throw new IOException("mfsmaster did not start: see `journalctl -u " + unit
                        + "`, fix the cause, and run this command again");
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    private void announce() {
        try {
            if (!config.cluster().isExternal()) {
                host.announce();
            }
        } catch (IOException e) {
            output.accept(
                    "WARNING: could not announce the virtual IP, so clients may reconnect late: " + e.getMessage());
        }
    }
}
