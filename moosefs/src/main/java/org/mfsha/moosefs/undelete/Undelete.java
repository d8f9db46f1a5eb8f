package org.mfsha.moosefs.undelete;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.moosefs.wire.Inode;
import org.mfsha.moosefs.wire.RootSession;

/** The plan to bring a removed tree back, and after {@link #execute} its result. Not thread-safe. */
public final class Undelete {
    /** The search holds the changes of this many changelog entries in memory. */
    private static final long SEARCH_ENTRIES = 250_000;

    /** Receives the progress. */
    public interface Listener {
        /** Reports that a stage has done a part of its work; the total is 0 if it is unknown. */
        void progress(String stage, long done, long total);
    }

    /**
     * Selects the tree and its destination.
     *
     * @param version restores everything that existed at this version; empty to find the removal
     * @param maxBytes the heap that the plan may use
     */
    public record Request(TreePath path, TreePath destination, Optional<Long> version, long maxBytes) {}

    /**
     * The fate of one entry.
     *
     * @param path at the destination, as a {@link org.mfsha.moosefs.files.FileName}
     * @param detail mfsmaster's reason for a refusal
     * @param followsDirectory whether the entry fails only because its directory does
     */
    public record Item(
            String path, Inode.Type type, Outcome outcome, Optional<String> detail, boolean followsDirectory) {}

    private final List<Removal> removals;
    private final List<List<Step>> levels;
    private final Map<Integer, String> storageClasses;

    private Undelete(List<Removal> removals, List<List<Step>> levels, Map<Integer, String> storageClasses) {
        this.removals = List.copyOf(removals);
        this.levels = levels;
        this.storageClasses = storageClasses;
    }

    /**
     * Makes the plan, and changes nothing.
     *
     * @param history must include all changes of earlier attempts
     * @throws UndeleteException if nothing was removed there, or if the destination is unsuitable
     */
    public static Undelete plan(RootSession session, History history, Request request, Listener listener)
            throws IOException, InterruptedException {
        var survey = new Survey(session);
        List<Removal> removals =
                request.version().isPresent() ? List.of() : search(survey, history, request.path(), listener);
        Optional<Removal> removal = removals.stream().findFirst();
        long version = removal.map(Removal::firstVersion).or(request::version).orElseThrow();
        listener.progress("reading the earlier metadata", 0, 0);
        PastTree tree = TreeReader.read(
                history.metadataAt(version),
                request.path(),
                removal.map(Removal::inodes).orElse(List.of()),
                request.maxBytes());
        var replay =
                new TreeReplay(tree, removal.map(Removal::lastVersion).orElse(Long.MAX_VALUE), removal.isPresent());
        history.read(version, history.end(), entry -> {
            listener.progress("reading the later changes", entry.version() - version, history.end() - version);
            replay.apply(entry);
        });
        if (!tree.path.getLast().isMissed()) {
            throw new UndeleteException("nothing that was at " + request.path() + " at that time has been removed");
        }
        listener.progress("comparing with the file system", 0, 0);
        boolean inPlace = request.destination().equals(request.path());
        Present present = survey.of(tree, replay, request.destination(), inPlace);
        return new Undelete(
                removals, new Planner(tree, replay, present).plan(request.destination(), inPlace), tree.storageClasses);
    }

    private static List<Removal> search(Survey survey, History history, TreePath path, Listener listener)
            throws IOException {
        List<Long> inodes =
                survey.resolve(path).stream().skip(1).map(Inode::number).toList();
        var search = new RemovalSearch(path, inodes, directory -> survey.isBelow(directory, inodes.getLast()));
        for (long until = history.end(); until > history.first(); until -= SEARCH_ENTRIES) {
            listener.progress("searching the changelog", history.end() - until, history.end() - history.first());
            List<NameChange> changes = new ArrayList<>();
            history.read(
                    Math.max(history.first(), until - SEARCH_ENTRIES),
                    until,
                    entry -> NameChange.of(entry).ifPresent(changes::add));
            for (NameChange change : changes.reversed()) {
                if (!search.accept(change)) {
                    return search.finish();
                }
            }
        }
        return search.finish();
    }

    /**
     * Returns the removal that the plan undoes, followed by others at the same path in descending size. Empty if the
     * request has a version.
     */
    public List<Removal> removals() {
        return removals;
    }

    /** Returns all entries, each directory before its own. */
    public Stream<Item> items() {
        return levels.stream().flatMap(List::stream).map(step -> {
            Outcome above = requireNonNull(step.parent).outcome;
            return new Item(
                    step.path(),
                    step.past.type,
                    step.outcome,
                    Optional.of(step.detail).filter(detail -> !detail.isEmpty()),
                    above == step.outcome && above.isFailure() && above != Outcome.INCOMPLETE);
        });
    }

    /**
     * Restores the entries. Call it at most once.
     *
     * @throws IOException if the connection fails; a new plan then continues the work
     */
    public void execute(RootSession session, Listener listener) throws IOException {
        new Restoration(session, storageClasses, listener).run(levels);
    }
}
