package org.mfsha.agent.doctor;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.agent.config.SettingsFile;

/**
 * Whether another candidate's mfsmaster would serve as the present one does.
 *
 * @param here the node that asks
 * @param model whose settings are in force: the leader's
 * @param other those that should say the same
 */
public record DriftCheck(String here, NodeFiles model, NodeFiles other) implements Check {
    private static final int SHOWN_LINES = 8;

    @Override
    public String subject() {
        return "settings of " + other.node() + " like " + model.node() + "'s";
    }

    @Override
    public List<Finding> findings() {
        return List.of(SettingsFile.values()).stream()
                .map(this::compare)
                .flatMap(Optional::stream)
                .toList();
    }

    private Optional<Finding> compare(SettingsFile file) {
        List<String> wanted = file.essence(model.text(file).orElse(""));
        List<String> found = file.essence(other.text(file).orElse(""));
        if (wanted.equals(found)) {
            return Optional.empty();
        }
        String where = model.node().equals(here) ? "" : "on " + model.node() + ": ";
        return Optional.of(new Finding(
                file == SettingsFile.EXPORTS ? Severity.CRITICAL : Severity.WARNING,
                file.usualName() + " differs between " + model.node() + " and " + other.node(),
                consequence(file) + "\n" + difference(wanted, found),
                where + "mfsha apply"));
    }

    private String consequence(SettingsFile file) {
        String after = "after a takeover by " + other.node() + " ";
        return switch (file) {
            case EXPORTS -> after + "other clients may mount, or with other rights";
            case TOPOLOGY, IP_MAP -> after + "clients use other chunkservers";
            case MASTER -> after + "mfsmaster works with other settings";
        };
    }

    private String difference(List<String> wanted, List<String> found) {
        List<String> lines = new ArrayList<>();
        without(wanted, found)
                .forEach(line -> lines.add("only on " + model.node() + ":  " + SettingsFile.redacted(line)));
        without(found, wanted)
                .forEach(line -> lines.add("only on " + other.node() + ":  " + SettingsFile.redacted(line)));
        if (lines.isEmpty()) {
            return "the same lines, in another order";
        }
        int more = lines.size() - SHOWN_LINES;
        return String.join("\n", lines.subList(0, Math.min(lines.size(), SHOWN_LINES)))
                + (more > 0 ? "\nand " + more + " lines more" : "");
    }

    private static List<String> without(List<String> lines, List<String> others) {
        List<String> left = new ArrayList<>(lines);
        others.forEach(left::remove);
        return left;
    }
}
