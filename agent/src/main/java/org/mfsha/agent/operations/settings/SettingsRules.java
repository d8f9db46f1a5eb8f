package org.mfsha.agent.operations.settings;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.installation.ExportAccounts;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/** Pure functions that report the differences between configurations. */
final class SettingsRules {
    private static final int MAX_SHOWN_ACCOUNTS = 3;

    private SettingsRules() {}

    static Optional<Problem> configWarning(String node, List<String> warnings) {
        return warnings.stream()
                .findFirst()
                .map(first -> ProblemId.CONFIG_WARNING.problem(
                        node,
                        "its MooseFS configuration causes a warning: " + first
                                + (warnings.size() > 1 ? " (and " + (warnings.size() - 1) + " more)" : ""),
                        "create the missing account on that node, or correct the file and run `mfsha apply`"));
    }

    /**
     * Reports the differences between a host and the configuration in effect. None is a degradation, because a takeover
     * uses only that configuration.
     *
     * @param edited the operator's files that differ
     * @param used the IDs in mfsmaster's copy of the exports
     * @param resolved the result of the latest lookup on this host
     */
    static List<Problem> configProblems(List<SettingsFile> edited, ExportAccounts used, ExportAccounts resolved) {
        List<Problem> problems = new ArrayList<>();
        edited.stream()
                .findFirst()
                .ifPresent(file -> problems.add(ProblemId.CONFIG_NOT_APPLIED.local(
                        "its " + file.defaultName() + " differs from the active configuration",
                        "run `mfsha apply` on that host, or revert the edit")));
        resolved.changesSince(used).stream()
                .findFirst()
                .ifPresent(change -> problems.add(ProblemId.CONFIG_NOT_APPLIED.local(
                        change, "run `mfsha apply` on that host to use the new IDs")));
        List<String> unresolved = used.ids().keySet().stream()
                .filter(account -> !resolved.ids().containsKey(account))
                .map(ExportAccounts.Account::toString)
                .sorted()
                .toList();
        if (!unresolved.isEmpty()) {
            problems.add(ProblemId.ACCOUNT_UNRESOLVED.local(
                    "could not resolve "
                            + String.join(", ", unresolved.subList(0, Math.min(MAX_SHOWN_ACCOUNTS, unresolved.size())))
                            + (unresolved.size() > MAX_SHOWN_ACCOUNTS ? " and others" : "")
                            + ", so the exports keep the last known IDs",
                    "check the directory service, or remove a deleted account from the exports"));
        }
        return problems;
    }

    /**
     * Reports each setting whose value on a peer differs. This is not a degradation, which would prevent the
     * switchover of the rolling restart that makes the values equal.
     */
    static List<Problem> settingsMismatches(
            String node, Map<String, String> local, Map<String, Map<String, String>> peers) {
        List<Problem> problems = new ArrayList<>();
        local.forEach((key, value) -> {
            String others = peers.entrySet().stream()
                    .filter(peer -> !peer.getValue().getOrDefault(key, value).equals(value))
                    .map(peer -> peer.getKey() + " has " + peer.getValue().get(key))
                    .collect(Collectors.joining(" and "));
            if (!others.isEmpty()) {
                problems.add(ProblemId.CONFIG_NOT_APPLIED.problem(
                        node,
                        node + " has " + key + " = " + value + ", but " + others,
                        "run `mfsha apply` on a candidate with the correct value"));
            }
        });
        return problems;
    }
}
