package org.mfsha.cli.commands;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.mfsha.core.NodeKind;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.Node;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** Options and helpers shared by the subcommands of {@code member}. */
final class MemberOptions {
    static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Option(
            names = {"-n", "--dry-run"},
            description = "only check whether the change would be accepted now, and show the resulting membership")
    private boolean dryRun;

    boolean dryRun() {
        return dryRun;
    }

    /** Parses a node given as {@code NAME=ADDRESS}, or as {@code NAME@ADDRESS} like in the configuration file. */
    static Node parseNode(CommandSpec spec, String text, boolean witness, boolean remote) {
        if (witness && remote) {
            throw new ParameterException(spec.commandLine(), "a node cannot be both --witness and --remote");
        }
        NodeKind kind = witness ? NodeKind.WITNESS : remote ? NodeKind.REMOTE : NodeKind.CANDIDATE;
        List<Node> nodes = ConfigReader.nodes(Map.of(ConfigReader.keyListing(kind), text.replaceFirst("=", "@")));
        if (nodes.size() != 1) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid node '" + text + "': expected NAME=ADDRESS, for example m3=10.77.0.13 or "
                            + "m3=10.77.0.13+fd00::13 (a candidate needs an IPv4 address)");
        }
        return nodes.getFirst();
    }
}
