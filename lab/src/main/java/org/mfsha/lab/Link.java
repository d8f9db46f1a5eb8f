package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.NetworkNamespace;

/**
 * The connection of one interface of a host to a bridge of the lab. Its state is in the kernel and in the lab's files,
 * so several processes may use it.
 *
 * @param device the name of the interface's peer, which is in the namespace of the bridge
 */
public record Link(Host host, String device, String bridge) {
    /** Appended to {@link #device} for the name of the bridge's port, if the link has a delay. */
    static final String DELAYED_PORT = "-far";

    private static final Duration START_TIMEOUT = Duration.ofSeconds(30);

    /** Returns the link of a host's {@code eth0}, which is in the network of MooseFS. */
    public static Link of(Host host) {
        return new Link(host, host.name(), LabNetwork.BRIDGE);
    }

    /** Disconnects the host. It keeps its carrier, as when a remote switch fails. */
    public void cut() throws IOException, InterruptedException {
        namespace().ip("link", "set", port(), "nomaster");
    }

    /** Disconnects the host, and takes its carrier down. */
    public void unplug() throws IOException, InterruptedException {
        namespace().ip("link", "set", device, "down");
        cut();
    }

    /** Connects the host, also after {@link #cut} or {@link #unplug}. */
    public void heal() throws IOException, InterruptedException {
        namespace().ip("link", "set", port(), "master", bridge, "up");
        if (!port().equals(device)) {
            namespace().ip("link", "set", device, "up");
        }
    }

    /**
     * Delays all frames for the rest of the lab's life, also across power cuts. May be called once.
     *
     * @param millis the delay in each direction
     * @param lostPercent the share of the frames to drop, 0 to 100
     */
    public void delay(double millis, int lostPercent) throws IOException, InterruptedException {
        String near = device + "-near";
        cut();
        namespace().ip("link", "add", near, "up", "type", "veth", "peer", "name", device + DELAYED_PORT);
        String program = LabNames.root().resolve("build/native/lab-slow-link").toString();
        List<String> command = List.of(program, device, near, String.valueOf(millis), String.valueOf(lostPercent));
        Commands.start(namespace().inside(command), delayLog());
        try {
            Await.until(
                    "the slow link",
                    START_TIMEOUT,
                    () -> Files.readString(delayLog()).startsWith("open"));
        } catch (TimeoutException e) {
            throw new LabException("could not delay the link " + device + ": " + Files.readString(delayLog()), e);
        }
        heal();
    }

    /** Returns whether {@link #delay} has been called. */
    public boolean isDelayed() {
        return Files.exists(delayLog());
    }

    private String port() {
        return isDelayed() ? device + DELAYED_PORT : device;
    }

    private Path delayLog() {
        return host.logDirectory().resolve("slow-link-" + bridge + ".log");
    }

    private NetworkNamespace namespace() {
        return LabNames.network(host.lab());
    }
}
