package org.mfsha.node.status;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.mfsha.node.config.Guide;

/** Generates docs/reference/problems.md from {@link ProblemId}. */
public final class ProblemsPage {
    private static final Path DOCS = Path.of(System.getProperty("mfsha.root"), "docs");

    private static final String INTRODUCTION = """
            # Problem IDs

            This file is generated from `ProblemId`. Do not edit it: `ProblemIdTest` regenerates it.

            Every problem of `mfsha status` and every finding of `mfsha doctor` has a stable ID. Use it in scripts,
            because messages can change. JSON output and the metric `mfsha_problems` have it as `id`. The manual lists
            the [findings that only the doctor reports](manual.md#doctor-findings).

            Each problem has a subject, a summary and a remedy. The subject is the node or host that has the problem.
            In the entries below, "this node" is the node that has detected it, which can be another one. All nodes
            list a problem, unless its entry states otherwise.

            Work through the status from the top: lost or endangered data comes first, then outages. Causes come before
            their consequences. `mfsha status` and the status page show a consequence below its cause, and without a
            remedy, if it needs no action of its own. JSON and the metrics list each problem separately.

            Where a remedy requires a restart of the agent,
            [step down first](../guide/maintenance.md#restart-only-a-service).
            """;

    private ProblemsPage() {}

    static String text() throws IOException {
        var page = new StringBuilder(INTRODUCTION);
        for (Impact impact : Impact.values()) {
            String heading = "\n## %s\n\nThese problems have the severity `%s`, and the impact `%s`.\n"
                    .formatted(title(impact), RecordJson.label(impact.severity()), RecordJson.label(impact));
            for (ProblemId id : ProblemId.values()) {
                if (id.impact() == impact && id.scope() != Scope.DOCTOR) {
                    page.append(heading).append(entry(id));
                    heading = "";
                }
            }
        }
        return page.toString();
    }

    /** Returns the anchor that GitHub and other Markdown renderers generate for a heading. */
    public static String anchor(String heading) {
        return heading.toLowerCase(Locale.ROOT)
                .replaceAll("[^\\p{L}\\p{N} _-]", "")
                .replace(' ', '-');
    }

    private static String title(Impact impact) {
        return switch (impact) {
            case DATA_AT_RISK -> "Data is lost or at risk";
            case OUTAGE -> "Clients are not served";
            case NO_FAILOVER -> "The next failure may stop the service";
            case MINOR -> "Warnings";
            case NONE -> "Notes";
        };
    }

    private static String entry(ProblemId id) throws IOException {
        String scope = switch (id.scope()) {
            case LOCAL -> "\nOnly the nodes that detect this problem list it.\n";
            case DEGRADATION -> "\nThe node is [avoided as the next leader](readiness.md#effects-of-a-degradation).\n";
            case SHARED, DOCTOR -> "";
        };
        String description = id.description()
                .replace("\nUsual causes:", scope + "\n**Usual causes:**")
                .replace("\nRemedy:", "\n**Remedy:**");
        return "\n### " + id.label() + "\n\n" + description + procedure(id.guide());
    }

    private static String procedure(Guide guide) throws IOException {
        if (guide == Guide.PROBLEM_LIST) {
            return "";
        }
        String target = "../" + guide.file();
        String title = guide.section();
        if (title.isEmpty()) {
            title = Files.readAllLines(DOCS.resolve(guide.file())).getFirst().replace("# ", "");
        } else {
            target += "#" + anchor(title);
        }
        return "\n**Procedure:** [" + title + "](" + target + ")\n";
    }
}
