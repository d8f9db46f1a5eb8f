package org.mfsha.agent.status;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The numbers of chunks that belong to files.
 *
 * @param total all chunks
 * @param missing the chunks without a valid copy
 * @param endangered the chunks that have one copy, although they should have more by now
 * @param singleCopy the chunks that have one copy by design: their storage class keeps or creates only one, or the site
 *     has only one chunkserver
 */
public record ChunkCounts(long total, long missing, long endangered, long singleCopy) {
    /** Formats a number of chunks with the matching verb, such as "1 chunk is" or "1,200 chunks are". */
    public static String phrase(long count, String singularVerb, String pluralVerb) {
        return count == 1 ? "1 chunk " + singularVerb : String.format(Locale.ROOT, "%,d chunks %s", count, pluralVerb);
    }

    /** Describes the chunks that no failover protects; empty if there are none. */
    Optional<String> unprotected() {
        List<String> clauses = new ArrayList<>();
        if (missing > 0) {
            clauses.add(phrase(missing, "is", "are") + " missing");
        }
        if (singleCopy + endangered > 0) {
            clauses.add(phrase(singleCopy + endangered, "has", "have") + " one copy");
        }
        return clauses.stream().reduce((first, second) -> first + " and " + second);
    }
}
