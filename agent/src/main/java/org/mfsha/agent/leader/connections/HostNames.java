package org.mfsha.agent.leader.connections;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.net.InetAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.linux.BootClock;
import org.mfsha.node.config.Node;

/**
 * Names the hosts of chunkservers and mounts for the operator. No caller waits for DNS: an address stands for itself
 * until this task has looked it up. The task needs a platform thread, because a lookup would block the carrier of a
 * virtual thread. Thread-safe.
 */
public final class HostNames implements LeaderTask {
    private static final int MAX_CACHED = 1_000;
    private static final long MAX_AGE_NANOS = Duration.ofHours(1).toNanos();
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    /** The owner of an address can choose its name. */
    private static final Pattern VALID_NAME = Pattern.compile("[A-Za-z0-9._-]{1,64}");

    private record Cached(String name, long requestedAt) {}

    private final Function<InetAddress, Optional<String>> nodes;
    private final Function<InetAddress, String> resolver;
    private final Queue<String> requests = new ArrayBlockingQueue<>(MAX_CACHED);

    /** The least recently used address comes first. */
    @GuardedBy("this")
    private final LinkedHashMap<String, Cached> cache = new LinkedHashMap<>(16, 0.75f, true);

    /**
     * @param nodes returns the name of the node that has an address; must not block
     * @param resolver returns the name of any other host, or else its address; may block
     */
    HostNames(Function<InetAddress, Optional<String>> nodes, Function<InetAddress, String> resolver) {
        this.nodes = nodes;
        this.resolver = resolver;
    }

    /** Uses the names of the members, and the system's resolver. */
    public static HostNames using(Members members) {
        return new HostNames(
                address -> members.cluster().nodes().stream()
                        .filter(node -> node.hasAddress(address))
                        .map(Node::name)
                        .findFirst(),
                InetAddress::getCanonicalHostName);
    }

    /** Returns the best name that is known now for a dotted IPv4 address. */
    public String of(String address) {
        return nodes.apply(InetAddress.ofLiteral(address)).orElseGet(() -> cached(address));
    }

    private synchronized String cached(String address) {
        long now = BootClock.nanos();
        Cached known = cache.getOrDefault(address, new Cached(address, now - MAX_AGE_NANOS));
        if (now - known.requestedAt() >= MAX_AGE_NANOS && requests.offer(address)) {
            store(address, known.name());
        }
        return known.name();
    }

    private synchronized void store(String address, String name) {
        cache.put(address, new Cached(name, BootClock.nanos()));
        if (cache.size() > MAX_CACHED) {
            cache.pollFirstEntry();
        }
    }

    @Override
    public Duration begin() {
        return INTERVAL;
    }

    @Override
    public Optional<Duration> runRound() {
        String address = requests.poll();
        if (address == null) {
            return Optional.of(INTERVAL);
        }
        String name = resolver.apply(InetAddress.ofLiteral(address));
        store(address, VALID_NAME.matcher(name).matches() ? name : address);
        return Optional.of(Duration.ZERO);
    }
}
