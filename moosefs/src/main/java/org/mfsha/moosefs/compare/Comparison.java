package org.mfsha.moosefs.compare;

import java.util.ArrayList;
import java.util.List;

/**
 * What a comparison found.
 *
 * @param version of both files
 * @param sections the names of all sections that were compared
 * @param leftOut sections that could not be compared: their layout is not known and their bytes differ
 * @param divergences the sections that differ; empty when the files mean the same
 */
public record Comparison(long version, List<String> sections, List<String> leftOut, List<Divergence> divergences) {
    /** Keeps its own copies of the lists. */
    public Comparison {
        sections = List.copyOf(sections);
        leftOut = List.copyOf(leftOut);
        divergences = List.copyOf(divergences);
    }

    /** Whether both files mean the same, as far as they were compared. */
    public boolean isEqual() {
        return divergences.isEmpty();
    }

    /** The result if these sections are left out, for the given reason. */
    public Comparison without(List<String> names, String reason) {
        List<String> omitted = new ArrayList<>(leftOut);
        omitted.add(String.join(" and ", names) + " (" + reason + ")");
        return new Comparison(
                version,
                sections.stream().filter(name -> !names.contains(name)).toList(),
                omitted,
                divergences.stream()
                        .filter(divergence -> !names.contains(divergence.section()))
                        .toList());
    }
}
