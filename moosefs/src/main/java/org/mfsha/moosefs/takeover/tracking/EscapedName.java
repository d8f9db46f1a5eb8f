package org.mfsha.moosefs.takeover.tracking;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import org.mfsha.moosefs.files.FileName;
import org.mfsha.moosefs.files.Printable;

/** Decodes the escaped file names in changelog entries and formats names for display. */
public final class EscapedName {
    private EscapedName() {}

    /**
     * Returns the display form of a name in a changelog entry, with its {@code %XX} escapes decoded (changelog.c,
     * changelog_escape_name).
     */
    public static String forDisplay(String escaped) {
        return forDisplay(unescape(escaped));
    }

    /** Returns a name in a changelog entry as a {@link FileName}. */
    public static String exact(String escaped) {
        return FileName.of(unescape(escaped));
    }

    /** Returns the original bytes of a name in a changelog entry. */
    public static byte[] unescape(String escaped) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(escaped.length());
        for (int i = 0; i < escaped.length(); i++) {
            char c = escaped.charAt(i);
            int high = c == '%' && i + 2 < escaped.length() ? Character.digit(escaped.charAt(i + 1), 16) : -1;
            int low = high >= 0 ? Character.digit(escaped.charAt(i + 2), 16) : -1;
            if (low >= 0) {
                bytes.write(high * 16 + low);
                i += 2;
            } else {
                bytes.write(c);
            }
        }
        return bytes.toByteArray();
    }

    /** Returns the display form of an unescaped name, with control characters replaced. */
    public static String forDisplay(byte[] name) {
        return Printable.of(new String(name, StandardCharsets.UTF_8));
    }
}
