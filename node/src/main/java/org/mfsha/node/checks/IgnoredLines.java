package org.mfsha.node.checks;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterConfigFile.IgnoredLine;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/** Names the lines of a configuration file that a MooseFS daemon ignores. Quotes none, because of passwords. */
public final class IgnoredLines {
    private static final int MAX_NAMED = 10;

    private IgnoredLines() {}

    public static Optional<Problem> finding(Path cfg, MasterConfigFile file) {
        List<IgnoredLine> lines = file.ignoredLines().limit(MAX_NAMED + 1).toList();
        if (lines.isEmpty()) {
            return Optional.empty();
        }
        String named = lines.stream()
                .limit(MAX_NAMED)
                .map(line -> "line " + line.number() + " " + line.defect())
                .collect(Collectors.joining("; ", "", lines.size() > MAX_NAMED ? "; and so on" : ""));
        return Optional.of(ProblemId.CONFIG_PROBLEM.local(
                "MooseFS ignores " + (lines.size() == 1 ? "a line" : "lines") + " of " + cfg,
                named,
                "delete each such line, or correct it so that it takes effect; put comments on lines of their own"));
    }
}
