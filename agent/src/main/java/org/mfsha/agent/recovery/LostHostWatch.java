package org.mfsha.agent.recovery;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.mfsha.agent.cluster.HostSilence;
import org.mfsha.moosefs.takeover.clients.PreviousMounts;

/**
 * Finds out whether the mounts on the previous leader's host are worth waiting for. They are if only its agent has
 * failed, or if the host was only pausing.
 *
 * @param host the dotted IPv4 addresses of that host; empty unless it may be down
 */
record LostHostWatch(Set<String> host, int agentPort, PreviousMounts mounts) {
    /**
     * Probes the host for little more than a second, and reports each of its sessions if it is silent.
     *
     * @param closed released when this node stops serving
     */
    void run(LongConsumer onSilent, CountDownLatch closed) throws InterruptedException {
        List<Long> sessions = mounts.hosts().entrySet().stream()
                .filter(mount -> host.contains(mount.getValue()))
                .map(Map.Entry::getKey)
                .toList();
        if (sessions.isEmpty()) {
            return;
        }
        List<InetSocketAddress> agent = host.stream()
                .map(address -> new InetSocketAddress(InetAddress.ofLiteral(address), agentPort))
                .toList();
        var silence = new HostSilence();
        HostSilence.State state = silence.probe(agent);
        while (state == HostSilence.State.UNCERTAIN
                && !closed.await(HostSilence.PROBE_INTERVAL.toNanos(), TimeUnit.NANOSECONDS)) {
            state = silence.probe(agent);
        }
        if (state == HostSilence.State.SILENT) {
            sessions.forEach(onSilent::accept);
        }
    }
}
