package org.mfsha.node.status;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.core.NodeKind;

/** Creates the status of a cluster from a short description, for tests of the {@link RiskRule} and its users. */
public final class RiskExamples {
    private RiskExamples() {}

    /**
     * Returns a status in epoch 2.
     *
     * @param description the nodes, separated by commas. Each has a name, which starts with m for a candidate, w for a
     *     witness or r for a remote standby, and a role. It may be followed by {@code hot}, {@code sync},
     *     {@code mismatch}, {@code deaf}, or a member of {@link NodeStatus} in the form {@code name=text}
     */
    public static Status status(String self, String description, Problem... problems) {
        List<NodeStatus> nodes = new ArrayList<>();
        List<String> synchronous = new ArrayList<>();
        for (String text : description.split(", ", -1)) {
            List<String> words = List.of(text.split(" ", -1));
            nodes.add(node(words));
            if (words.contains("sync")) {
                synchronous.add(words.getFirst());
            }
        }
        Optional<String> leader = nodes.stream()
                .filter(node -> node.role() == Role.LEADER)
                .map(NodeStatus::name)
                .findFirst();
        var sync = new SynchronousStatus(synchronous, Instant.EPOCH, Optional.empty(), 0, 0, Optional.empty());
        Status status = StatusExamples.of(self, leader, "", 2, nodes, List.of(problems));
        var fileSystem =
                new FileSystemStatus(Optional.empty(), Optional.empty(), Optional.of(new ChunkCounts(5_000, 0, 0, 0)));
        return StatusExamples.describing(with(status, "synchronous", RecordJson.toMap(sync)), fileSystem);
    }

    /** Returns the rule for a {@link #status} of m1, with internal election and {@code SYNCHRONOUS = on}. */
    public static RiskRule rule(String description) {
        return new RiskRule(status("m1", description), false, false);
    }

    /** Returns a copy of a status in which one member has another JSON value. */
    public static Status with(Status status, String member, Object value) {
        Map<String, Object> changed = RecordJson.toMap(status);
        changed.put(member, value);
        return RecordJson.read(Status.class, changed);
    }

    private static NodeStatus node(List<String> words) {
        String name = words.getFirst();
        NodeKind kind =
                name.startsWith("w") ? NodeKind.WITNESS : name.startsWith("r") ? NodeKind.REMOTE : NodeKind.CANDIDATE;
        Role role = RecordJson.read(Role.class, words.get(1));
        Map<String, Object> members = RecordJson.toMap(
                StatusExamples.node(name, kind, role, words.contains("hot"), role != Role.UNREACHABLE));
        members.put("settingsMatch", !words.contains("mismatch"));
        members.put("epoch", words.contains("deaf") ? 0L : 2L);
        Stream<String[]> assignments = words.stream().map(word -> word.split("=", -1));
        assignments.filter(parts -> parts.length == 2).forEach(parts -> members.put(parts[0], value(parts)));
        return RecordJson.read(NodeStatus.class, members);
    }

    private static Object value(String[] assignment) {
        return assignment[0].equals("position")
                ? Map.of("epoch", Long.parseLong(assignment[1]), "version", 5)
                : assignment[1];
    }
}
