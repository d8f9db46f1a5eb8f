package org.mfsha.agent.cli;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.mfsha.agent.config.ConfigReader;
import org.mfsha.agent.config.Node;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** What adding and removing a node have in common. */
final class Change {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    @Option(
            names = {"-n", "--dry-run"},
            description = "only say whether it would be done now, and what the cluster would be")
    private boolean dryRun;

    int make(CommandSpec spec, Asking asking, Map<String, ?> wish) throws CommandException {
        Map<String, Object> arguments = new HashMap<>(wish);
        arguments.put("dryRun", dryRun);
        asking.orderInSteps(spec.commandLine().getOut(), "member", arguments, LIMIT);
        return ExitStatus.OK;
    }

    /** A node as somebody types it: {@code NAME=ADDRESS}, or {@code NAME@ADDRESS} as the configuration has it. */
    static Node node(CommandSpec spec, String text, boolean witness) {
        List<Node> nodes =
                ConfigReader.nodes(Map.of(witness ? "WITNESSES" : "CANDIDATES", text.replaceFirst("=", "@")));
        if (nodes.size() != 1) {
            throw new ParameterException(
                    spec.commandLine(),
                    "'" + text
                            + "' is no NAME=ADDRESS; write for example m3=10.77.0.13 or m3=10.77.0.13+fd00::13 (a candidate needs IPv4)");
        }
        return nodes.getFirst();
    }
}
