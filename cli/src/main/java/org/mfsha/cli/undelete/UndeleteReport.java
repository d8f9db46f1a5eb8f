package org.mfsha.cli.undelete;

import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.moosefs.undelete.Outcome;
import org.mfsha.moosefs.undelete.Removal;
import org.mfsha.moosefs.undelete.Undelete;
import org.mfsha.moosefs.undelete.Undelete.Item;
import org.mfsha.node.archive.Timestamps;
import org.mfsha.node.status.RecordJson;

/** Prints the plan and the result of an undeletion line by line, because it can have millions of entries. */
public final class UndeleteReport {
    private static final int MAX_OTHER_REMOVALS = 3;

    private final List<Removal> removals;
    private final Supplier<Stream<Item>> items;
    private final Consumer<String> output;

    /** The members of the JSON output that precede its entries. */
    private record Summary(
            boolean dryRun, long restored, long failed, Optional<Found> removal, List<Found> otherRemovals) {}

    /** A removal, with the value of {@code --at} that includes it. */
    private record Found(String began, String at, long entries) {
        Found(Removal removal) {
            this(
                    Timestamps.format(removal.firstSeconds()),
                    Timestamps.format(removal.firstSeconds() - 1),
                    removal.entries());
        }
    }

    private record Entry(String path, String type, String outcome, Optional<String> detail) {}

    /**
     * @param removals see {@link Undelete#removals}
     * @param items supplies the entries in their current state
     */
    public UndeleteReport(List<Removal> removals, Supplier<Stream<Item>> items, Consumer<String> output) {
        this.removals = List.copyOf(removals);
        this.items = items;
        this.output = output;
    }

    /** Returns the number of removed entries that do not come back as they were. */
    public long failed() {
        return items.get().filter(item -> item.outcome().isFailure()).count();
    }

    private long restored() {
        return items.get().filter(item -> item.outcome().isRestored()).count();
    }

    private List<Found> others() {
        return removals.stream()
                .skip(1)
                .limit(MAX_OTHER_REMOVALS)
                .map(Found::new)
                .toList();
    }

    /** Prints the removal, and how many entries come from where. */
    public void printPlan() {
        removals.stream()
                .findFirst()
                .ifPresent(removal ->
                        output.accept("The removal began at " + Timestamps.format(removal.firstSeconds()) + "."));
        others().forEach(other -> output.accept("Another removal there, of " + entries(other.entries())
                + ", is not undone. To undo it and all later ones, add --at '" + other.at() + "'."));
        Map<Outcome, Long> counts = new EnumMap<>(Outcome.class);
        items.get().forEach(item -> counts.merge(item.outcome(), 1L, Long::sum));
        output.accept("Plan:");
        counts.forEach((outcome, count) -> output.accept("%9d  %s".formatted(count, phrase(outcome))));
    }

    private static String phrase(Outcome outcome) {
        return (outcome.isRestored() ? "restore " : "skip: ") + outcome.description();
    }

    /** Prints every entry of the plan. */
    public void printDryRun() {
        items.get().forEach(item -> output.accept(Printable.of(item.path()) + ": " + phrase(item.outcome())));
        output.accept("This was a dry run, so nothing has been changed.");
    }

    /** Prints the entries that have not come back, without those below a directory that has not, and the total. */
    public void printResult() {
        items.get()
                .filter(item -> item.outcome().isFailure() || item.outcome() == Outcome.MOVED)
                .filter(item -> !item.followsDirectory())
                .forEach(item -> output.accept(Printable.of(item.path() + ": "
                        + item.outcome().description()
                        + item.detail().map(detail -> " (" + detail + ")").orElse(""))));
        output.accept("Restored " + entries(restored()) + ".");
    }

    /** Prints one JSON object with the summary and every entry. */
    public void printJson(boolean dryRun) {
        String summary = RecordJson.toLine(new Summary(
                dryRun, restored(), failed(), removals.stream().findFirst().map(Found::new), others()));
        output.accept(summary.substring(0, summary.lastIndexOf('}')) + ",\"entries\":[");
        for (Iterator<Item> all = items.get().iterator(); all.hasNext(); ) {
            Item item = all.next();
            var entry = new Entry(
                    item.path(), RecordJson.label(item.type()), RecordJson.label(item.outcome()), item.detail());
            output.accept(RecordJson.toLine(entry) + (all.hasNext() ? "," : ""));
        }
        output.accept("]}");
    }

    /** Returns a number of entries with its noun. */
    public static String entries(long count) {
        return count + (count == 1 ? " entry" : " entries");
    }
}
