package org.mfsha.lab.bench;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.Link;

/** Sets and measures the round trips between the hosts of a lab. */
final class Network {
    /** A round trip passes four links, and each forwards a frame about 0.03 ms late. */
    private static final double LINK_DELAY_MILLIS = 0.22;

    private static final int PROBES = 51;
    private static final int PROBE_TIMEOUT_MILLIS = 10_000;

    private Network() {}

    /** Sets a round trip of about 1 ms between any two hosts of a running lab. May be called once for each lab. */
    static void delay(Lab lab) throws IOException, InterruptedException {
        for (Host host : lab.hosts()) {
            Link.of(host).delay(LINK_DELAY_MILLIS, 0);
        }
    }

    /** Measures the median round trip from the leader to a {@code client}, and to any {@code standby}. */
    static Map<String, Long> roundTripsMicros(Lab lab) throws IOException, InterruptedException, TimeoutException {
        Host leader = lab.host(ComparedClusters.leader(lab));
        Map<String, Long> micros = new LinkedHashMap<>();
        micros.put("client", roundTripMicros(leader, lab.hosts(HostKind.CLIENT).getFirst()));
        if (!lab.spec().bare()) {
            micros.put("standby", roundTripMicros(leader, lab.host(lab.otherCandidate(leader.name()))));
        }
        return micros;
    }

    private static long roundTripMicros(Host from, Host to) throws IOException, InterruptedException {
        try (DatagramSocket near = open(from);
                DatagramSocket far = open(to)) {
            near.setSoTimeout(PROBE_TIMEOUT_MILLIS);
            far.setSoTimeout(PROBE_TIMEOUT_MILLIS);
            var packet = new DatagramPacket(new byte[1], 1, far.getLocalSocketAddress());
            long[] nanos = new long[PROBES];
            for (int probe = 0; probe < PROBES; probe++) {
                long startNanos = System.nanoTime();
                near.send(packet);
                far.receive(packet); // This addresses the packet to its sender.
                far.send(packet);
                near.receive(packet);
                nanos[probe] = System.nanoTime() - startNanos;
            }
            Arrays.sort(nanos);
            return TimeUnit.NANOSECONDS.toMicros(nanos[PROBES / 2]);
        }
    }

    private static DatagramSocket open(Host host) throws IOException, InterruptedException {
        return host.namespace().call(() -> new DatagramSocket(new InetSocketAddress(host.address(), 0)));
    }
}
