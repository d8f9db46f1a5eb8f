package org.mfsha.cli.text;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Formats rows of text as a table in which each column is as wide as its widest cell. Not thread-safe. */
public final class TextTable {
    private final List<String[]> rows = new ArrayList<>();

    /** Creates a table with the given column headers. */
    public TextTable(String... headers) {
        rows.add(headers);
    }

    /** Adds a row, which must have one cell per column. */
    public void add(String... cells) {
        rows.add(cells);
    }

    /** Returns the formatted lines, starting with the header row. */
    public List<String> lines() {
        int[] widths = new int[rows.getFirst().length];
        for (String[] row : rows) {
            Arrays.setAll(widths, column -> Math.max(widths[column], AnsiStyle.width(row[column])));
        }
        return rows.stream().map(row -> line(row, widths)).toList();
    }

    private static String line(String[] row, int[] widths) {
        StringBuilder line = new StringBuilder();
        for (int column = 0; column < row.length; column++) {
            line.append(row[column]).repeat(' ', widths[column] - AnsiStyle.width(row[column]) + 2);
        }
        return line.toString().stripTrailing();
    }
}
