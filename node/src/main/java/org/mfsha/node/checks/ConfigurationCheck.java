package org.mfsha.node.checks;

import java.util.List;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigProblem;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Reports the errors and warnings found by validating {@code mfsha.cfg} against itself and against this host.
 *
 * @param problems the errors, which prevent the agent from starting, and the warnings
 * @param electionSummary a description of the number of voters and of how many of them may fail
 */
public record ConfigurationCheck(List<ConfigProblem> problems, String electionSummary) implements Check {
    public ConfigurationCheck {
        problems = List.copyOf(problems);
    }

    /** Creates the check for a configuration that was read without errors. */
    public static ConfigurationCheck of(Config config) {
        ClusterConfig cluster = config.cluster();
        int voters = cluster.voters().size();
        String electionSummary = cluster.isExternal()
                ? "external election"
                : voters + " voters, " + (voters - cluster.quorumSize()) + " may fail";
        return new ConfigurationCheck(config.warnings(), electionSummary);
    }

    @Override
    public String subject() {
        return "configuration (" + electionSummary + ")";
    }

    @Override
    public List<Problem> findings() {
        return problems.stream().map(ConfigurationCheck::finding).toList();
    }

    /** Returns the finding for an error or warning in {@code mfsha.cfg}. */
    public static Problem finding(ConfigProblem problem) {
        return (problem.critical() ? ProblemId.CONFIG_ERROR : ProblemId.CONFIG_PROBLEM)
                .local(problem.location() + ": " + problem.message(), problem.remedy());
    }
}
