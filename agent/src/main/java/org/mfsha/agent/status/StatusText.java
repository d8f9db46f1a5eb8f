package org.mfsha.agent.status;

import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** {@link Status} for a terminal: one screen, in words. */
public final class StatusText {
    private static final String INDENT = " ".repeat("Recovery: ".length());

    private final Paint paint;

    private StatusText(Paint paint) {
        this.paint = paint;
    }

    /** Without colours. */
    public static String render(Status status) {
        return render(status, Paint.PLAIN);
    }

    /** Lines, each with its end. */
    public static String render(Status status, Paint paint) {
        return String.join("\n", new StatusText(paint).lines(status)) + "\n";
    }

    /** One takeover with its phases and losses. */
    public static String render(TakeoverRecord takeover) {
        return String.join("\n", takeoverLines(takeover)) + "\n";
    }

    private List<String> lines(Status status) {
        List<String> lines = new ArrayList<>();
        lines.add(leaderLine(status));
        lines.add(addressLine(status));
        status.synchronous().ifPresent(known -> lines.add(synchronous(known)));
        status.pause().ifPresent(pause -> lines.add("Paused:   " + paint.unusual(pause.inWords())));
        status.recovery().ifPresent(recovery -> lines.addAll(recoveryLines(recovery)));
        lines.add("");
        lines.addAll(nodeTable(status));
        status.lastTakeover().ifPresent(takeover -> {
            lines.add("");
            lines.add("Last takeover: " + summary(takeover));
        });
        if (!status.problems().isEmpty()) {
            lines.add("");
            lines.add(paint.title("Problems:"));
            status.problems().forEach(problem -> lines.add("  - " + problem));
        }
        return lines;
    }

    private String leaderLine(Status status) {
        String lease = status.leader().equals(Optional.of(status.node()))
                        && status.pause().isEmpty()
                ? ", lease runs " + status.leaseRemainingMillis() + " ms more"
                : "";
        return status.leader()
                .map(leader -> "Leader:   " + paint.good(leader) + ", epoch " + status.epoch() + lease)
                .orElseGet(() -> "Leader:   " + paint.bad("NONE") + " since epoch " + status.epoch() + ": "
                        + status.whyNoLeader().orElse("the reason is not known yet"));
    }

    private String synchronous(SynchronousStatus known) {
        String cost = known.waitMicros()
                .map(micros -> String.format(Locale.ROOT, "; answers wait %.1f ms for that", micros / 1000.0))
                .orElse("");
        return "Standby:  "
                + (known.standbys().isEmpty() ? paint.bad("none") : paint.good(String.join(", ", known.standbys())))
                + " has every change that clients were told of since "
                + known.since().truncatedTo(ChronoUnit.SECONDS) + cost;
    }

    /** A recovery that has completed without a failure is shown only in the history. */
    private List<String> recoveryLines(RecoveryStatus recovery) {
        Optional<String> failure = recovery.proxyFailure().map(why -> paint.bad("proxy failed") + ": " + why);
        if (!recovery.active()) {
            return failure.map(line -> List.of("Recovery: " + outcome(RecoveryRecord.of(recovery)), INDENT + line))
                    .orElse(List.of());
        }
        String phase = switch (recovery.phase()) {
            case REGISTRATION -> "registering chunks";
            case CLIENTS -> "waiting for clients";
            case HANDOVER, COMPLETE -> "moving clients to direct connections";
        };
        String remaining = recovery.remainingMillis()
                .filter(_ -> recovery.phase() == RecoveryStatus.Phase.REGISTRATION)
                .map(millis -> ", about " + Math.ceilDiv(millis, 1_000) + " s remaining")
                .orElse("");
        String proxy = "proxied clients: " + recovery.proxiedClients() + ", delayed requests: "
                + recovery.delayedRequests() + " now, " + recovery.delayedRequestsTotal() + " in total";
        return List.of(
                "Recovery: " + paint.unusual(phase) + ", "
                        + copies(recovery.copiesRegistered(), recovery.copiesExpected()) + remaining,
                INDENT + "chunkservers: " + recovery.chunkserversConnected() + " of " + recovery.chunkserversExpected()
                        + ", " + failure.orElse(proxy));
    }

    private static String outcome(RecoveryRecord recovery) {
        return (recovery.completed() ? "completed in " : "interrupted by the next takeover after ")
                + duration(recovery.durationMillis()) + "; registration "
                + recovery.registrationMillis()
                        .map(millis -> "took " + duration(millis))
                        .orElse("did not finish")
                + ", " + copies(recovery.copiesRegistered(), recovery.copiesExpected());
    }

    /** Rounds down, so that 100% means all copies. */
    private static String copies(long registered, long expected) {
        return String.format(Locale.ROOT, "%,d of %,d copies", registered, expected)
                + (expected == 0 ? "" : " (" + registered * 100 / expected + "%)");
    }

    private static String addressLine(Status status) {
        return "Address:  " + status.sharedAddress().orElse("not configured here")
                + status.addressHolder().map(holder -> " on " + holder).orElse(" on no known node");
    }

    private List<String> nodeTable(Status status) {
        TextTable table = new TextTable("Node", "Kind", "Role", "Hot", "Position", "Behind", "Heard", "Clock");
        for (NodeStatus node : status.nodes()) {
            String self = node.name().equals(status.node()) ? " (here)" : "";
            table.add(
                    node.name() + self,
                    node.kind(),
                    role(node.role()),
                    hot(node),
                    node.position()
                            .map(position -> position.epoch() + ":" + position.version())
                            .orElse("-"),
                    node.lagLines().map(lines -> lines + " changes").orElse("-"),
                    node.lastHeardMillis()
                            .map(millis -> duration(millis) + " ago")
                            .orElse("-"),
                    node.clockSkewMillis()
                            .map(millis -> String.format(Locale.ROOT, "%+d ms", millis))
                            .orElse("-"));
        }
        return table.lines();
    }

    private String role(String word) {
        return switch (word) {
            case "leader" -> paint.good(word);
            case "standby", "witness" -> word;
            case "unreachable", "suspended", "down" -> paint.bad(word);
            default -> paint.unusual(word);
        };
    }

    private String hot(NodeStatus node) {
        if (node.hot() && !node.degradations().isEmpty()) {
            return paint.unusual("degraded");
        }
        return node.hot() ? paint.good("yes") : node.whyNotHot().isPresent() ? paint.bad("NO") : "-";
    }

    private static String summary(TakeoverRecord takeover) {
        String served = takeover.listeningAt().isPresent()
                ? String.format(Locale.ROOT, "served %.1f ms after it began", millis(takeover))
                : "mfsmaster never listened";
        return head(takeover) + "; " + served + "; " + lost(takeover);
    }

    private static String lost(TakeoverRecord takeover) {
        long count = takeover.lostCount();
        if (takeover.complete()) {
            return "nothing that clients were told of is missing"
                    + (count == 0 ? "" : "; " + count + " changes that had no answer yet are lost");
        }
        return count == 0 ? "no change is known to be lost" : count + " changes were LOST";
    }

    private static String head(TakeoverRecord takeover) {
        return "epoch " + takeover.epoch() + ", " + takeover.leader()
                + takeover.previousLeader().map(from -> " from " + from).orElse("") + ", " + takeover.reason() + ", "
                + takeover.startedAt();
    }

    private static double millis(TakeoverRecord takeover) {
        return takeover.phases().stream()
                        .mapToLong(TakeoverRecord.Phase::micros)
                        .sum()
                / 1000.0;
    }

    private static List<String> takeoverLines(TakeoverRecord takeover) {
        List<String> lines = new ArrayList<>();
        lines.add(head(takeover));
        for (TakeoverRecord.Phase phase : takeover.phases()) {
            lines.add(String.format(Locale.ROOT, "  %10.1f ms  %s", phase.micros() / 1000.0, phase.name()));
        }
        lines.add(
                takeover.listeningAt().isPresent()
                        ? String.format(Locale.ROOT, "  %10.1f ms  in all until mfsmaster listened", millis(takeover))
                        : "  mfsmaster never listened");
        takeover.recovery().ifPresent(recovery -> {
            lines.add("  recovery " + outcome(recovery));
            lines.add("  "
                    + recovery.proxiedClientsTotal()
                            .map(count -> "proxied clients: " + count + ", ")
                            .orElse("") + "delayed requests: " + recovery.delayedRequestsTotal()
                    + ", resolved creates: " + recovery.resolvedCreates());
            recovery.proxyFailure().ifPresent(why -> lines.add("  proxy failed: " + why));
        });
        lines.add("  " + lost(takeover) + (takeover.lost().isEmpty() ? "" : ":"));
        takeover.lost().forEach(change -> lines.add("    " + change));
        if (takeover.lostCount() > takeover.lost().size()) {
            lines.add("    and " + (takeover.lostCount() - takeover.lost().size()) + " more: `mfsha history --lost "
                    + takeover.epoch() + "`");
        }
        return lines;
    }

    private static String duration(long millis) {
        return millis < 10_000 ? millis + " ms" : millis / 1000 + " s";
    }
}
