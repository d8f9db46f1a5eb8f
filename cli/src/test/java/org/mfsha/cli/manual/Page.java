package org.mfsha.cli.manual;

/**
 * Builds a manual page by appending sections, paragraphs and items. In the text, commands are enclosed in backticks.
 * Not thread-safe.
 */
public interface Page {
    /** Starts a section. */
    Page section(String title);

    /** Starts a subsection of the current section. */
    Page subsection(String title);

    /** Appends a paragraph. */
    Page paragraph(String content);

    /** Appends a term, such as an option, a configuration key or a file, with its description. */
    Page item(String term, String description);
}
