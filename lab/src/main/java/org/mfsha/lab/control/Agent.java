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
import tools.jackson.core.JacksonException;
import tools.jackson.jr.ob.JSON;

/**
 * An agent as its operators see it. Every request has a deadline and a connection of its own; safe for use by several threads.
 *
 * @param controlSocket where it listens, if it runs
 */
public record Agent(Path controlSocket) {
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(1);
    private static final Duration SWITCHOVER_LIMIT = Duration.ofMinutes(1);
    private static final Duration PAUSE_LIMIT = Duration.ofSeconds(20);

    /** Its view of the cluster; fails within a second if it does not answer. */
    public AgentStatus status() throws IOException {
        return AgentStatus.from(request("status", Map.of(), ANSWER_LIMIT));
    }

    /** The leaderships it knows, oldest first. */
    public List<Takeover> history() throws IOException {
        Object result = request("history", Map.of(), ANSWER_LIMIT);
        List<?> entries = result instanceof List<?> list ? list : List.of();
        return entries.stream()
                .map(Takeover::from)
                .sorted(Comparator.comparingLong(Takeover::epoch))
                .toList();
    }

    /** The first takeover of a later epoch whose mfsmaster came to listen, if it knows of one. */
    public Optional<Takeover> takeoverSince(long epoch) throws IOException {
        return history().stream()
                .filter(takeover -> takeover.epoch() > epoch && takeover.listeningAtEpochMillis() > 0)
                .findFirst();
    }

    /**
     * The names, from the mount point, of everything that it found lost with the takeover of this epoch: a returning host had it
     * alone.
     *
     * @throws IOException also when it knows of nothing
     */
    public Set<String> lostNames(long epoch) throws IOException {
        Set<String> names = new HashSet<>();
        int told = 0;
        List<Fields> some;
        do {
            Map<String, Object> arguments = Map.of("epoch", epoch, "from", told);
            some = Fields.of(request("lost", arguments, ANSWER_LIMIT)).objects("changes");
            for (Fields change : some) {
                change.text("path").ifPresent(path -> names.add(path.substring(1)));
                change.text("target").ifPresent(path -> names.add(path.substring(1)));
            }
            told += some.size();
        } while (!some.isEmpty());
        return names;
    }

    /** Asks for a planned handover, to this node or to whoever is best. Returns when the agent answers. */
    public void switchover(Optional<String> target) throws IOException {
        // Forced, because a loaded test machine can make any node degraded.
        Map<String, Object> arguments = Map.of("target", target.orElse(""), "force", true);
        request("switchover", arguments, SWITCHOVER_LIMIT);
    }

    /** Lets it take over from the mfsmaster that runs on its host without mfsha. Returns when it serves. */
    public void adopt() throws IOException {
        request("adopt", Map.of(), SWITCHOVER_LIMIT);
    }

    /** Pauses the cluster. Returns when a majority holds still. */
    public void pause(Duration length, String why) throws IOException {
        Map<String, String> arguments = Map.of("millis", Long.toString(length.toMillis()), "why", why, "by", "lab");
        request("pause", arguments, PAUSE_LIMIT);
    }

    /** Ends a pause. */
    public void resume() throws IOException {
        request("resume", Map.of(), PAUSE_LIMIT);
    }

    /**
     * Asks and waits for the answer.
     *
     * @param arguments what the request carries besides its verb
     * @return the {@code result} of the answer
     * @throws IOException if nobody answers in time, or the agent refuses (its reason is in the message)
     */
    Object request(String verb, Map<String, ?> arguments, Duration limit) throws IOException {
        Map<String, Object> request = new LinkedHashMap<>();
        request.put("verb", verb);
        request.putAll(new TreeMap<>(arguments));
        String line = JSON.std.asString(request) + "\n";
        String answer;
        try {
            answer = Await.within(controlSocket.toString(), limit, () -> exchange(line));
        } catch (TimeoutException late) {
            throw new IOException(controlSocket + ": no answer in time", late);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException(controlSocket + ": interrupted", interrupted);
        }
        try {
            Map<String, Object> fields = JSON.std.mapFrom(answer);
            if (!Boolean.TRUE.equals(fields.get("ok"))) {
                throw new IOException(verb + " refused: " + fields.getOrDefault("error", answer));
            }
            return fields.getOrDefault("result", Map.of());
        } catch (JacksonException malformed) {
            throw new IOException("not a line of JSON: " + answer, malformed);
        }
    }

    private String exchange(String request) throws IOException {
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            channel.connect(UnixDomainSocketAddress.of(controlSocket));
            ByteBuffer out = ByteBuffer.wrap(request.getBytes(StandardCharsets.UTF_8));
            while (out.hasRemaining()) {
                channel.write(out);
            }
            String answer = new BufferedReader(Channels.newReader(channel, StandardCharsets.UTF_8)).readLine();
            if (answer == null) {
                throw new IOException("connection closed before the answer");
            }
            return answer;
        }
    }
}
