package org.mfsha.cli.text;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.node.config.Guide;
import org.mfsha.node.status.AppendOutcome;
import org.mfsha.node.status.FileSystemStatus;
import org.mfsha.node.status.LostChangeList;
import org.mfsha.node.status.NodeStatus;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemGroup;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.RecoveryRecord;
import org.mfsha.node.status.RecoveryStatus;
import org.mfsha.node.status.Role;
import org.mfsha.node.status.Severity;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.SynchronousStatus;
import org.mfsha.node.status.TakeoverNotes;
import org.mfsha.node.status.TakeoverRecord;

/** Formats a {@link Status} or a takeover record as text for the terminal. */
public final class StatusText {
    private static final String INDENT = " ".repeat("Virtual IP: ".length());

    private final AnsiStyle style;

    private StatusText(AnsiStyle style) {
        this.style = style;
    }

    /** Formats the status without colors. */
    public static String render(Status status) {
        return render(status, AnsiStyle.PLAIN);
    }

    /** Formats the status in the given style. Every line ends with a newline. */
    public static String render(Status status, AnsiStyle style) {
        return String.join("\n", new StatusText(style).lines(status)) + "\n";
    }

    /** Formats one takeover with its phases, recovery and lost changes. */
    public static String render(TakeoverRecord takeover) {
        return String.join("\n", takeoverLines(takeover)) + "\n";
    }

    /** Formats a node's takeovers, oldest first, and explains the epochs that have none. */
    public static String renderHistory(List<TakeoverRecord> takeovers, boolean verbose) {
        List<TakeoverNotes> notes = TakeoverNotes.of(takeovers);
        var text = new StringBuilder();
        for (int i = 0; i < takeovers.size(); i++) {
            notes.get(i).gap().ifPresent(gap -> text.append(gap).append('\n'));
            text.append(verbose ? render(takeovers.get(i)) : renderBriefly(takeovers.get(i)));
        }
        return text.toString();
    }

    /** Formats a takeover as one line, followed by its warnings and lost changes. */
    private static String renderBriefly(TakeoverRecord takeover) {
        List<String> lines = new ArrayList<>(List.of(summary(takeover)));
        addWarnings(takeover, lines);
        addLostChanges(takeover, lines);
        return String.join("\n", lines) + "\n";
    }

    private List<String> lines(Status status) {
        List<String> lines = new ArrayList<>();
        // Without a leader, the next line already explains that the cluster is dissolved.
        if (status.leader().isPresent()) {
            status.nodes().stream()
                    .filter(node -> node.isBlockedBy(Reason.DISSOLVED))
                    .flatMap(node -> node.notReadyReason().stream())
                    .findFirst()
                    .ifPresent(reason -> lines.add("Failover:   " + style.error("NONE") + ": " + reason));
        }
        lines.add(leaderLine(status));
        if (status.leader().isEmpty() && firstLeaderLine(status).isEmpty()) {
            lines.add("            see " + Guide.NO_LEADER.reference());
        }
        lines.add(virtualIpLine(status));
        if (status.leader().isPresent()) {
            lines.add(status.synchronous()
                    .map(this::synchronousLine)
                    .orElse("In sync:    none; replication is asynchronous"));
            status.redundancy()
                    .ifPresent(found -> lines.add("Redundant:  "
                            + (found.canLoseHost() ? style.ok("yes") : style.error("NO")) + "; " + found.reason()));
        }
        status.lastBackup()
                .ifPresent(backup -> lines.add("Backup:     " + backup.describeAge(Instant.now()) + " ago, in "
                        + Printable.of(backup.directory()) + " on " + backup.node()));
        status.pause().ifPresent(pause -> lines.add("Paused:     " + style.warning(pause.format())));
        status.recovery().ifPresent(recovery -> lines.addAll(recoveryLines(recovery)));
        if (status.leader().isPresent()) {
            lines.add("");
            lines.addAll(new FileSystemText(style).lines(status.fileSystem().orElse(FileSystemStatus.UNKNOWN)));
        }
        lines.add("");
        lines.addAll(nodeTable(status));
        status.lastTakeover().ifPresent(takeover -> lines.addAll(lastTakeoverLines(status, takeover)));
        if (!status.problems().isEmpty()) {
            lines.add("");
            lines.add(style.title("Problems:"));
            ProblemGroup.of(status.problems()).forEach(group -> lines.addAll(problemLines(group)));
        }
        return lines;
    }

    private List<String> problemLines(ProblemGroup group) {
        Problem cause = group.cause();
        String mark = group.severity() == Severity.CRITICAL ? style.error("CRITICAL") + " " : "";
        List<String> lines = new ArrayList<>(List.of("  - " + mark + withId(cause)));
        cause.detail().lines().forEach(line -> lines.add("    " + line));
        group.consequences().forEach(consequence -> lines.add("    as a result: " + withId(consequence)));
        if (!cause.remedy().isEmpty()) {
            lines.add("    -> " + cause.remedy());
        }
        lines.add("    see " + cause.id().guideReference());
        return lines;
    }

    private static String withId(Problem problem) {
        return "[" + problem.id().label() + "] " + problem.headline();
    }

    private List<String> lastTakeoverLines(Status status, TakeoverRecord takeover) {
        List<String> warnings = new ArrayList<>(takeover.warning().stream().toList());
        Optional<AppendOutcome> appends =
                status.recovery().flatMap(RecoveryStatus::appends).or(takeover::appends);
        if (status.problems().stream().noneMatch(problem -> problem.id() == ProblemId.APPENDS_AT_RISK)) {
            appends.flatMap(AppendOutcome::fileWarning).ifPresent(warnings::add);
        }
        List<String> lines =
                new ArrayList<>(List.of("", "Last takeover: " + header(takeover), "  " + result(takeover)));
        warnings.forEach(line -> lines.add("  " + style.warning(line)));
        return lines;
    }

    private String leaderLine(Status status) {
        // A valid lease is not shown: it always ends within a fraction of a second, which would look like an alarm.
        boolean expired = status.leader().equals(Optional.of(status.node()))
                && status.pause().isEmpty()
                && status.leaseRemainingMillis() <= 0;
        String lease = expired ? ", not serving until its lease is renewed" : "";
        return status.leader()
                .map(leader -> "Leader:     " + style.ok(leader) + ", epoch " + status.epoch() + lease)
                .or(() -> firstLeaderLine(status))
                .orElseGet(() -> "Leader:     " + style.error("NONE") + " since epoch " + status.epoch() + ": "
                        + status.noLeaderReason().orElse("the reason is not known yet"));
    }

    /**
     * Returns the line about the leader for a cluster that has never had one, and otherwise empty. A missing leader is
     * not shown as an outage then, because an unmanaged mfsmaster may be serving.
     */
    private Optional<String> firstLeaderLine(Status status) {
        String prefix = "Leader:     " + style.warning("not elected yet");
        Optional<String> unmanaged = status.nodes().stream()
                .filter(node -> node.isBlockedBy(Reason.AWAITING_ADOPTION))
                .findFirst()
                .map(node -> prefix + "; the unmanaged mfsmaster on " + node.name()
                        + " serves the clients until you run `mfsha adopt` there");
        // The epoch is also 0 on a node that has lost its disk.
        boolean isNew = status.epoch() == 0
                && status.nodes().stream()
                        .flatMap(node -> node.position().stream())
                        .allMatch(position -> position.epoch() == 0);
        return unmanaged.isEmpty() && isNew ? status.noLeaderReason().map(reason -> prefix + ": " + reason) : unmanaged;
    }

    private String synchronousLine(SynchronousStatus sync) {
        String delay = sync.waitMicros()
                .map(micros -> String.format(
                        Locale.ROOT, "; synchronous replication delays replies by %.1f ms", micros / 1000.0))
                .orElse("");
        return "In sync:    "
                + (sync.standbys().isEmpty() ? style.error("none") : style.ok(String.join(", ", sync.standbys())))
                + " since "
                + sync.since().truncatedTo(ChronoUnit.SECONDS) + delay;
    }

    /**
     * Returns the recovery lines. A recovery that completed without a failure has none; it appears only in the history.
     */
    private List<String> recoveryLines(RecoveryStatus recovery) {
        Optional<String> failure = recovery.proxyFailure().map(reason -> style.error("proxy failed") + ": " + reason);
        if (!recovery.active()) {
            return failure.map(line -> List.of("Recovery:   " + outcome(RecoveryRecord.of(recovery)), INDENT + line))
                    .orElse(List.of());
        }
        String phase = switch (recovery.phase()) {
            case REGISTRATION -> "registering chunks";
            case CLIENTS -> "waiting for clients";
            case HANDOVER, COMPLETE -> "moving clients to direct connections";
        };
        String remaining = recovery.phase() == RecoveryStatus.Phase.REGISTRATION
                ? recovery.remainingMillis()
                        .map(millis -> ", about " + Math.ceilDiv(millis, 1_000) + " s remaining")
                        .orElse("")
                : "";
        String proxy = "proxied clients: " + recovery.proxiedClients() + ", delayed requests: "
                + recovery.delayedRequests() + " now, " + recovery.delayedRequestsTotal() + " in total";
        return List.of(
                "Recovery:   " + style.warning(phase) + ", "
                        + copies(recovery.copiesRegistered(), recovery.copiesExpected()) + remaining
                        + (recovery.paced() ? " (paced to serve clients first)" : ""),
                INDENT + "chunkservers: " + recovery.chunkserversConnected() + " of " + recovery.chunkserversExpected()
                        + ", " + failure.orElse(proxy)
                        + recovery.waitingFor()
                                .map(event -> "\n" + INDENT + "waiting for " + event)
                                .orElse(""));
    }

    private static String outcome(RecoveryRecord recovery) {
        return (recovery.completed() ? "completed in " : "interrupted by the next takeover after ")
                + duration(recovery.durationMillis()) + "; registration "
                + recovery.registrationMillis()
                        .map(millis -> "took " + duration(millis))
                        .orElse("did not finish")
                + ", " + copies(recovery.copiesRegistered(), recovery.copiesExpected());
    }

    /** Formats the registration progress. The percentage is rounded down, so that 100% means all copies. */
    private static String copies(long registered, long expected) {
        return String.format(Locale.ROOT, "%,d of %,d copies", registered, expected)
                + (expected == 0 ? "" : " (" + registered * 100 / expected + "%)");
    }

    private static String virtualIpLine(Status status) {
        return "Virtual IP: " + status.virtualIp().orElse("not configured on this node")
                + status.virtualIpHolder()
                        .map(holder -> " on " + holder)
                        .orElse(", not known to be assigned to any node");
    }

    private List<String> nodeTable(Status status) {
        TextTable table =
                new TextTable("Node", "Kind", "Role", "Ready", "Position", "Lag", "Last seen", "Clock offset");
        for (NodeStatus node : status.nodes()) {
            String self = node.name().equals(status.node()) ? " (here)" : "";
            boolean inSync = status.synchronous()
                    .filter(sync -> sync.standbys().contains(node.name()))
                    .isPresent();
            table.add(
                    node.name() + self,
                    node.kind(),
                    role(node.role()),
                    readiness(node),
                    node.position()
                            .map(position -> position.epoch() + ":" + position.version())
                            .orElse("-"),
                    node.lagEntries()
                            .map(lines -> lines + (inSync && lines > 0 ? " to replay" : " entries"))
                            .orElse("-"),
                    node.lastSeenMillis()
                            .map(millis -> duration(millis) + " ago")
                            .orElse("-"),
                    node.clockOffsetMillis()
                            .map(millis -> String.format(Locale.ROOT, "%+d ms", millis))
                            .orElse("-"));
        }
        return table.lines();
    }

    private String role(Role role) {
        return switch (role) {
            case LEADER -> style.ok(role.label());
            case STANDBY, WITNESS, REMOTE -> role.label();
            case UNREACHABLE, SUSPENDED, DOWN, SUPERSEDED -> style.error(role.label());
            default -> style.warning(role.label());
        };
    }

    private String readiness(NodeStatus node) {
        if (node.hot() && !node.degradations().isEmpty()) {
            return style.warning("degraded");
        }
        boolean ready = node.hot()
                || (node.role() == Role.REMOTE && node.notReadyReason().isEmpty());
        if (node.isBlockedBy(Reason.AWAITING_ADOPTION)) {
            return style.warning("to adopt");
        }
        return ready ? style.ok("yes") : node.notReadyReason().isPresent() ? style.error("NO") : "-";
    }

    private static String summary(TakeoverRecord takeover) {
        return takeover.leader().isEmpty()
                ? "epoch " + takeover.epoch() + ", which this node has missed; "
                        + TakeoverNotes.of(takeover).verdict()
                : header(takeover) + "; " + result(takeover);
    }

    private static String result(TakeoverRecord takeover) {
        String served = takeover.listeningAt().isPresent()
                ? String.format(Locale.ROOT, "serving after %.1f ms", totalMillis(takeover))
                : "mfsmaster did not start listening";
        return served + "; " + TakeoverNotes.of(takeover).verdict();
    }

    private static String header(TakeoverRecord takeover) {
        return "epoch " + takeover.epoch() + ", " + takeover.leader()
                + takeover.previousLeader().map(from -> " from " + from).orElse("") + ", " + takeover.reason()
                + (takeover.reason().equals("lease-lost") ? " (down or cut off), " : ", ")
                + takeover.startedAt();
    }

    private static double totalMillis(TakeoverRecord takeover) {
        return takeover.phases().stream()
                        .mapToLong(TakeoverRecord.Phase::micros)
                        .sum()
                / 1000.0;
    }

    private static List<String> takeoverLines(TakeoverRecord takeover) {
        List<String> lines = new ArrayList<>();
        lines.add(header(takeover));
        for (TakeoverRecord.Phase phase : takeover.phases()) {
            lines.add(String.format(Locale.ROOT, "  %10.1f ms  %s", phase.micros() / 1000.0, phase.name()));
        }
        lines.add(
                takeover.listeningAt().isPresent()
                        ? String.format(
                                Locale.ROOT, "  %10.1f ms  total until mfsmaster was listening", totalMillis(takeover))
                        : "  mfsmaster did not start listening");
        takeover.recovery().ifPresent(recovery -> {
            lines.add("  recovery " + outcome(recovery));
            lines.add("  proxied clients: " + recovery.proxiedClientsTotal() + ", delayed requests: "
                    + recovery.delayedRequestsTotal() + ", resolved creates: " + recovery.resolvedCreates());
        });
        addWarnings(takeover, lines);
        lines.add("  " + TakeoverNotes.of(takeover).verdict()
                + (takeover.lost().isEmpty() || takeover.hasAllAcked() ? "" : ":"));
        addLostChanges(takeover, lines);
        return lines;
    }

    private static void addWarnings(TakeoverRecord takeover, List<String> lines) {
        TakeoverNotes.of(takeover).warnings().forEach(line -> lines.add("  " + line));
    }

    private static void addLostChanges(TakeoverRecord takeover, List<String> lines) {
        if (takeover.hasAllAcked() && takeover.lostCount() > 0) {
            lines.add("  these changes were discarded before any client received a reply:");
        }
        takeover.lost().forEach(change -> lines.add("    " + change));
        if (takeover.lostCount() > takeover.lost().size()) {
            lines.add("    and " + (takeover.lostCount() - takeover.lost().size())
                    + " more, listed by `mfsha history --lost " + takeover.epoch() + "`");
        }
    }

    private static String duration(long millis) {
        return millis < 10_000 ? millis + " ms" : millis / 1000 + " s";
    }

    /** Formats lost changes as a table. */
    public static String render(LostChangeList list) {
        List<String> lines = new ArrayList<>();
        lines.add(list.count() + (list.count() == 1 ? " change was" : " changes were")
                + " lost in the takeover of epoch " + list.epoch() + takeoverClause(list) + ":");
        lines.add("");
        TextTable table = new TextTable("Version", "Time", "Change");
        list.changes()
                .forEach(change -> table.add(
                        Long.toString(change.version()),
                        change.time().map(Instant::toString).orElse("-"),
                        change.description()));
        lines.addAll(table.lines());
        return String.join("\n", lines) + "\n";
    }

    private static String takeoverClause(LostChangeList list) {
        return list.leader().isEmpty()
                ? ""
                : ", when " + list.leader() + " took over"
                        + list.previousLeader().map(from -> " from " + from).orElse("");
    }
}
