package org.mfsha.lab.control;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Json;
import tools.jackson.core.JacksonException;

/**
 * Sends operator requests to an agent through its control socket. Each request uses its own connection and has a
 * timeout. Thread-safe.
 *
 * @param controlSocket the socket on which the agent listens while it is running
 */
public record AgentClient(Path controlSocket) {
    /** Long enough for a running agent on an overloaded machine. */
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration SWITCHOVER_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration PAUSE_TIMEOUT = Duration.ofSeconds(20);

    /**
     * Returns the agent's view of the cluster, or empty if the agent does not reply within one second. For callers that
     * repeat the request and expect stopped or frozen agents; an empty result does not prove that the agent has failed.
     */
    public Optional<AgentStatus> poll() {
        try {
            return Optional.of(AgentStatus.from(request("status", Map.of(), POLL_TIMEOUT)));
        } catch (IOException _) {
            return Optional.empty();
        }
    }

    /** Returns the agent's view of the cluster. Fails if the agent does not reply within ten seconds. */
    public AgentStatus status() throws IOException {
        return AgentStatus.from(request("status", Map.of(), REPLY_TIMEOUT));
    }

    /** Returns when the agent last saw the synchronous standbys change, in milliseconds since 1970. */
    public long synchronousSinceMillis() throws IOException {
        return JsonFields.of(request("status", Map.of(), REPLY_TIMEOUT))
                .object("synchronous")
                .instant("since");
    }

    /** Returns the agent's takeover history, oldest first. */
    public List<TakeoverInfo> history() throws IOException {
        Object result = request("history", Map.of(), REPLY_TIMEOUT);
        List<?> entries = result instanceof List<?> list ? list : List.of();
        return entries.stream()
                .map(TakeoverInfo::from)
                .sorted(Comparator.comparingLong(TakeoverInfo::epoch))
                .toList();
    }

    /**
     * Returns the first takeover in the agent's history that has a higher epoch and whose mfsmaster started listening.
     */
    public Optional<TakeoverInfo> takeoverSince(long epoch) throws IOException {
        return history().stream()
                .filter(takeover -> takeover.epoch() > epoch && takeover.listeningAtEpochMillis() > 0)
                .findFirst();
    }

    /**
     * Returns the paths, relative to the mount point, that the agent reports as affected by changelog entries lost in
     * the takeover of this epoch. Such entries existed only on a host that rejoined later.
     *
     * @throws IOException if the request fails, or the agent has no record of lost entries for this epoch
     */
    public Set<String> lostPaths(long epoch) throws IOException {
        Set<String> paths = new HashSet<>();
        int offset = 0;
        List<JsonFields> page;
        do {
            Map<String, Object> arguments = Map.of("epoch", epoch, "from", offset);
            page = JsonFields.of(request("lost", arguments, REPLY_TIMEOUT)).objects("changes");
            for (JsonFields change : page) {
                change.text("path").ifPresent(path -> paths.add(path.substring(1)));
                change.text("target").ifPresent(path -> paths.add(path.substring(1)));
            }
            offset += page.size();
        } while (!page.isEmpty());
        return paths;
    }

    /**
     * Requests a switchover to the given node, or to the best candidate if {@code target} is empty. Returns when the
     * agent replies.
     */
    public void switchover(Optional<String> target) throws IOException {
        // Forced, because a loaded test machine can make any node degraded.
        Map<String, Object> arguments = Map.of("target", target.orElse(""), "force", true, "dryRun", false);
        request("switchover", arguments, SWITCHOVER_TIMEOUT);
    }

    /** Makes the agent adopt the unmanaged mfsmaster on its host. Returns when the node is serving. */
    public void adopt() throws IOException {
        request("adopt", Map.of("force", false), SWITCHOVER_TIMEOUT);
    }

    /** Pauses automatic failover. Returns when a quorum has acknowledged the pause. */
    public void pause(Duration duration, String reason) throws IOException {
        Map<String, Object> arguments = Map.of("millis", duration.toMillis(), "reason", reason, "user", "lab");
        request("pause", arguments, PAUSE_TIMEOUT);
    }

    /** Makes the agent read its configuration again. */
    public void reload() throws IOException {
        request("reload", Map.of(), PAUSE_TIMEOUT);
    }

    /** Ends a pause and resumes automatic failover. */
    public void resume() throws IOException {
        request("resume", Map.of(), PAUSE_TIMEOUT);
    }

    /**
     * Sends a request and waits for the reply.
     *
     * @param arguments the fields of the request other than the operation name
     * @return the {@code result} field of the reply
     * @throws IOException if the agent does not reply in time or refuses the request; the message contains the agent's
     *     reason
     */
    Object request(String operation, Map<String, ?> arguments, Duration timeout) throws IOException {
        Map<String, Object> request = new LinkedHashMap<>();
        request.put("operation", operation);
        request.putAll(new TreeMap<>(arguments));
        String line = Json.toLine(request) + "\n";
        String reply;
        try {
            reply = Await.within(controlSocket.toString(), timeout, () -> exchange(line));
        } catch (TimeoutException timedOut) {
            throw new IOException(controlSocket + ": the agent did not reply in time", timedOut);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException(controlSocket + ": interrupted while waiting for the agent's reply", interrupted);
        }
        try {
            Map<String, Object> fields = Json.parseObject(reply);
            if (!Boolean.TRUE.equals(fields.get("ok"))) {
                throw new IOException(operation + " refused: " + fields.getOrDefault("error", reply));
            }
            return fields.getOrDefault("result", Map.of());
        } catch (JacksonException malformed) {
            throw new IOException("the agent's reply is not valid JSON: " + reply, malformed);
        }
    }

    private String exchange(String request) throws IOException {
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            channel.connect(UnixDomainSocketAddress.of(controlSocket));
            ByteBuffer out = ByteBuffer.wrap(request.getBytes(StandardCharsets.UTF_8));
            while (out.hasRemaining()) {
                channel.write(out);
            }
            String reply = new BufferedReader(Channels.newReader(channel, StandardCharsets.UTF_8)).readLine();
            if (reply == null) {
                throw new IOException("the agent closed the connection without replying");
            }
            return reply;
        }
    }
}
