package org.mfsha.lab.experiment;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.mfsha.lab.control.JsonFields;
import org.mfsha.lab.system.Commands;

/**
 * Finds the kinds of faults that have passed in earlier chaos runs, so that several short runs can cover all of them.
 *
 * @param rounds the rows of a {@link RoundLog} that have the same settings
 */
record Coverage(List<JsonFields> rounds) {
    /** The sources of the programs that a chaos run uses. */
    private static final List<String> SOURCES = List.of("*/src/main/*", "native", "bin");

    /** Returns the last commit that changed a program, followed by a hash of any uncommitted changes to one. */
    static String sources() throws IOException, InterruptedException {
        String changes = git("diff", "HEAD");
        return git("log", "-1", "--abbrev=12", "--format=%h")
                + (changes.isEmpty() ? "" : "+" + Integer.toHexString(changes.hashCode()));
    }

    /** Outside a Git checkout, all runs get the same result. */
    private static String git(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("git", "-C", System.getProperty("mfsha.root", ".")));
        command.addAll(List.of(arguments));
        command.add("--");
        command.addAll(SOURCES);
        Commands.Result result = Commands.tryRun(command);
        return result.exit() == 0 ? result.output().strip() : "";
    }

    /** Returns whether a round with this kind had no violation. */
    boolean hasPassed(FaultKind kind) {
        return roundsWith(kind).anyMatch(round -> round.flag("passed"));
    }

    /** Returns whether a round with this kind had a violation. A later success does not undo that. */
    boolean hasFailed(FaultKind kind) {
        return roundsWith(kind).anyMatch(round -> !round.flag("passed"));
    }

    /** Returns those of the kinds that have never run or, if there are none, those that have never passed. */
    List<FaultKind> next(Collection<FaultKind> kinds) {
        List<FaultKind> remaining =
                kinds.stream().filter(kind -> !hasPassed(kind)).toList();
        List<FaultKind> untried =
                remaining.stream().filter(kind -> !hasFailed(kind)).toList();
        return untried.isEmpty() ? remaining : untried;
    }

    /** Formats the state of these kinds for the terminal. */
    String describe(Collection<FaultKind> kinds) {
        List<FaultKind> remaining =
                kinds.stream().filter(kind -> !hasPassed(kind)).toList();
        return "%d of %d kinds have passed. Kinds with a failed round: %s. Remaining: %s."
                .formatted(
                        kinds.size() - remaining.size(),
                        kinds.size(),
                        kinds.stream().filter(this::hasFailed).toList(),
                        remaining);
    }

    private Stream<JsonFields> roundsWith(FaultKind kind) {
        return rounds.stream().filter(round -> round.texts("kinds").contains(kind.label()));
    }
}
