package org.mfsha.moosefs.files;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;

/** Represents a name or a path in MooseFS, which can have any bytes, as a string from which they can be recovered. */
public final class FileName {
    private static final int ESCAPE_BASE = 0xdc00;

    private FileName() {}

    /**
     * Decodes UTF-8. A byte that is not valid there becomes the unpaired surrogate U+DC00 plus its value, as in
     * Python's {@code os.fsdecode} (PEP 383). To display the result, use {@link Printable}.
     */
    public static String of(byte[] bytes) {
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        ByteBuffer in = ByteBuffer.wrap(bytes);
        CharBuffer out = CharBuffer.allocate(bytes.length);
        while (decoder.decode(in, out, true).isError()) {
            out.put((char) (ESCAPE_BASE + Byte.toUnsignedInt(in.get())));
        }
        return out.flip().toString();
    }

    /** Returns the bytes from which {@link #of} has made a name. */
    public static byte[] bytes(String name) {
        var bytes = new ByteArrayOutputStream(name.length());
        name.codePoints().forEach(point -> {
            if (point >= ESCAPE_BASE && point <= ESCAPE_BASE + 0xff) {
                bytes.write(point - ESCAPE_BASE);
            } else {
                bytes.writeBytes(Character.toString(point).getBytes(StandardCharsets.UTF_8));
            }
        });
        return bytes.toByteArray();
    }
}
