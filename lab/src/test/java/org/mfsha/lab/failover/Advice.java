package org.mfsha.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * A message that the operator sees while the cluster has no leader, read from the output of a real command. A test
 * follows it literally. The agent's {@code NoLeaderAdviceTest} finds the calls in the sources, so IDs and command names
 * must be literals.
 */
public record Advice(Cluster cluster, String text) {
    /** Waits until there is no leader for the reason with this ID, and returns the first line of the host's status. */
    public static Advice forCluster(Cluster cluster, String host, String id) throws Exception {
        cluster.awaitStatus(host, "no leader because of " + id, status -> status.hasNoLeader(id));
        return firstLine(cluster, host);
    }

    private static Advice firstLine(Cluster cluster, String host) throws Exception {
        return new Advice(
                cluster,
                cluster.mfsha(host, "status").output().lines().findFirst().orElseThrow());
    }

    /**
     * Waits until there is no leader and a node cannot take over for the reason with this ID. Returns the problem that
     * the host's status lists for it.
     */
    public static Advice forNode(Cluster cluster, String host, String node, String id) throws Exception {
        Predicate<AgentStatus> blocked = status -> status.leader().isEmpty() && status.isNotReady(node, id);
        cluster.awaitStatus(host, "no leader, and that " + node + " is not ready because of " + id, blocked);
        if (id.equals("awaiting-adoption")) {
            // This state is expected, so the status lists no problem for it.
            return firstLine(cluster, host);
        }
        // The text of a reason can change between two requests, for example with the progress of a build.
        return Await.value("the advice for " + id + " in the output of mfsha status", Cluster.TIMEOUT, () -> {
            String output = cluster.mfsha(host, "status").output();
            return cluster.lab()
                    .agent(host)
                    .poll()
                    .filter(blocked)
                    .flatMap(status -> status.node(node))
                    .map(found -> node + " is not a hot standby: " + found.notReadyReason())
                    .filter(output::contains)
                    .map(text -> new Advice(cluster, text));
        });
    }

    /** Runs an mfsha command that must be refused, and returns its output. */
    public static Advice ofRefusal(Cluster cluster, String host, String... arguments) throws Exception {
        Commands.Result result = cluster.mfsha(host, arguments);
        assertThat(result.exit()).as(result.output()).isOne();
        return new Advice(cluster, result.output());
    }

    /** Asserts that the advice contains the instructions, which the test then carries out by hand. */
    public Advice mentions(String... instructions) {
        assertThat(text).contains(instructions);
        return this;
    }

    /** Returns the first group of a regular expression in the advice. */
    public String value(String regex) {
        Matcher matcher = Pattern.compile(regex).matcher(text);
        assertThat(matcher.find()).as("%s in: %s", regex, text).isTrue();
        return matcher.group(1);
    }

    /**
     * Runs the advised mfsha command with this name and its advised arguments, asserts that it succeeds, and returns
     * its output.
     *
     * @param confirmation the options that replace the answers at a terminal
     */
    public String follow(String host, String name, String... confirmation) throws Exception {
        String command = value("`mfsha (" + name + "\\b[^`]*)`");
        Commands.Result result = cluster.mfsha(
                host,
                Stream.concat(Stream.of(command.split(" ", -1)), Stream.of(confirmation))
                        .toArray(String[]::new));
        assertThat(result.exit()).as("mfsha %s: %s", command, result.output()).isZero();
        return result.output();
    }
}
