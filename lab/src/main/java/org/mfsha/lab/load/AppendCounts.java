package org.mfsha.lab.load;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Counts the results of checking files that were written with {@code O_APPEND}. Each line is counted once.
 *
 * @param acknowledged acknowledged lines that were checked
 * @param lost acknowledged lines that are absent, for either reason: overwritten, or replaced by a hole or the end of
 *     the file
 * @param overwritten those of the lost lines whose position is occupied by another line
 * @param torn acknowledged lines of which only the beginning is intact
 * @param duplicated lines that were written once and occur more than once
 * @param corrupt line-sized ranges that contain neither a line nor zeros
 * @param holes runs of zero bytes; not a defect by itself, because a retried offset reservation leaves one
 */
public record AppendCounts(
        long acknowledged, long lost, long overwritten, long torn, long duplicated, long corrupt, long holes) {
    /** All counts zero. */
    public static final AppendCounts NONE = new AppendCounts(0, 0, 0, 0, 0, 0, 0);

    /** Returns the sum of both. */
    public AppendCounts plus(AppendCounts other) {
        return new AppendCounts(
                acknowledged + other.acknowledged,
                lost + other.lost,
                overwritten + other.overwritten,
                torn + other.torn,
                duplicated + other.duplicated,
                corrupt + other.corrupt,
                holes + other.holes);
    }

    /** Returns the counts under their names in {@code summary.json}. */
    public Map<String, Long> toJson() {
        Map<String, Long> json = new LinkedHashMap<>();
        json.put("lines_acknowledged", acknowledged);
        json.put("lines_lost", lost);
        json.put("lines_overwritten", overwritten);
        json.put("lines_torn", torn);
        json.put("lines_duplicated", duplicated);
        json.put("lines_corrupt", corrupt);
        json.put("holes", holes);
        return json;
    }
}
