package org.mfsha.node.config;

import java.io.Serial;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Thrown when a configuration is invalid. The message has one line per problem. */
public sealed class ConfigException extends Exception permits NotReloadableException {
    @Serial
    private static final long serialVersionUID = 1L;

    private final transient List<ConfigProblem> problems;

    public ConfigException(List<ConfigProblem> problems) {
        super(inFileOrder(problems).map(ConfigProblem::toString).collect(Collectors.joining("\n")));
        this.problems = inFileOrder(problems).toList();
    }

    private static Stream<ConfigProblem> inFileOrder(List<ConfigProblem> problems) {
        return problems.stream().sorted(Comparator.comparingInt(ConfigProblem::line));
    }

    /** Returns all problems found; those with a line number are in file order. Never empty. */
    public List<ConfigProblem> problems() {
        return problems;
    }
}
