package org.mfsha.node.config;

/** Computes the Levenshtein distance between two strings, to suggest a correction for a misspelled key. */
final class EditDistance {
    private static final int MAX_COMPARED_CHARS = 64;

    private EditDistance() {}

    /** Returns the edit distance, considering only the first 64 characters of each string. */
    static int between(String left, String right) {
        String a = left.substring(0, Math.min(left.length(), MAX_COMPARED_CHARS));
        String b = right.substring(0, Math.min(right.length(), MAX_COMPARED_CHARS));
        int[] previous = new int[b.length() + 1];
        for (int column = 0; column <= b.length(); column++) {
            previous[column] = column;
        }
        for (int row = 1; row <= a.length(); row++) {
            int[] current = new int[b.length() + 1];
            current[0] = row;
            for (int column = 1; column <= b.length(); column++) {
                int replaced = previous[column - 1] + (a.charAt(row - 1) == b.charAt(column - 1) ? 0 : 1);
                current[column] = Math.min(replaced, Math.min(previous[column], current[column - 1]) + 1);
            }
            previous = current;
        }
        return previous[b.length()];
    }
}
