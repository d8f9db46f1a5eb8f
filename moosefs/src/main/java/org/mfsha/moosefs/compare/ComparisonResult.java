package org.mfsha.moosefs.compare;

import java.util.ArrayList;
import java.util.List;

/**
 * The result of comparing two metadata files.
 *
 * @param version the metadata version of both files
 * @param sections the names of the sections that were compared
 * @param skipped describes what was not compared, such as a section whose layout is unknown and whose bytes differ
 * @param divergences the sections that differ; empty if the files are equivalent
 */
public record ComparisonResult(
        long version, List<String> sections, List<String> skipped, List<Divergence> divergences) {
    /** Copies the lists. */
    public ComparisonResult {
        sections = List.copyOf(sections);
        skipped = List.copyOf(skipped);
        divergences = List.copyOf(divergences);
    }

    /** Returns whether all compared sections are equivalent. */
    public boolean isEqual() {
        return divergences.isEmpty();
    }

    /** Returns a copy of this result in which the named sections count as skipped for the given reason. */
    public ComparisonResult without(List<String> names, String reason) {
        List<String> omitted = new ArrayList<>(skipped);
        omitted.add(String.join(" and ", names) + " (" + reason + ")");
        return new ComparisonResult(
                version,
                sections.stream().filter(name -> !names.contains(name)).toList(),
                omitted,
                divergences.stream()
                        .filter(divergence -> !names.contains(divergence.section()))
                        .toList());
    }
}
