package org.mfsha.lab.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.lab.system.Signals;

/**
 * Describes a short interruption of a healthy host.
 *
 * @param hitsLeader whether the host is the leader's, or else a standby's
 * @param millis its length, at least 1
 */
record Pause(Part part, boolean hitsLeader, int millis) {
    private static final int MAX_MILLIS = 1_000;

    /** The part of the host that pauses. */
    enum Part {
        NETWORK,
        PROCESSES,
        AGENT,
        MFSMASTER,
        MFSCHUNKSERVER
    }

    /** Returns one pause of each part of the leader and of a standby. The seed determines their order and lengths. */
    static List<Pause> series(long seed) {
        var random = new Random(seed); // Its algorithm is specified, so all Java versions give the same pauses.
        List<Pause> pauses = new ArrayList<>();
        for (Part part : Part.values()) {
            for (boolean hitsLeader : List.of(true, false)) {
                pauses.add(new Pause(part, hitsLeader, 1 + random.nextInt(MAX_MILLIS)));
            }
        }
        Collections.shuffle(pauses, random);
        return pauses;
    }

    /** Pauses a host of each lab at about the same time. May return before the end. */
    void inject(Map<Lab, Host> victims) throws IOException, InterruptedException {
        if (part == Part.NETWORK) {
            for (Host host : victims.values()) {
                Commands.run(host.namespace().inside(List.of("nft", networkRules())));
            }
            return;
        }
        ProcessSelector selector =
                part == Part.PROCESSES ? ProcessSelector.ALL : new ProcessSelector.Named(Trial.id(part));
        List<Long> pids = new ArrayList<>();
        for (var victim : victims.entrySet()) {
            String host = victim.getValue().name();
            List<HostProcess> processes = victim.getKey().processes(host, selector);
            Lab.requireMatch(processes.size(), selector, host);
            processes.forEach(process -> pids.add(process.pid()));
        }
        Signals.freezeFor(pids, Duration.ofMillis(millis));
    }

    /** Drops TCP and UDP while they are in the set. The kernel removes them, so a busy machine cannot delay that. */
    private String networkRules() {
        return """
                add table ip pause
                add set ip pause protocols { type inet_proto; flags timeout; }
                add chain ip pause incoming { type filter hook input priority 0; }
                add chain ip pause outgoing { type filter hook output priority 0; }
                flush table ip pause
                add rule ip pause incoming iif != lo meta l4proto @protocols drop
                add rule ip pause outgoing oif != lo meta l4proto @protocols drop
                add element ip pause protocols { 6 timeout %1$dms, 17 timeout %1$dms }""".formatted(millis);
    }
}
