package org.mfsha.moosefs.files;

/** Sanitizes untrusted text for display on an operator's terminal. */
public final class Printable {
    private Printable() {}

    /** Replaces each control character, both ASCII and C1 (from U+0080), with a question mark. */
    public static String of(String text) {
        return text.replaceAll("\\p{Cc}", "?");
    }
}
