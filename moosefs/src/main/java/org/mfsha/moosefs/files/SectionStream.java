package org.mfsha.moosefs.files;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** An unbuffered stream over the content of one section of a metadata file. */
final class SectionStream extends FilterInputStream {
    private long remaining;

    private SectionStream(InputStream input, long length) {
        super(input);
        this.remaining = length;
    }

    static InputStream open(Path path, long offset, long length) throws IOException {
        FileChannel channel = FileChannel.open(Fifos.requireNotFifo(path), StandardOpenOption.READ);
        channel.position(offset);
        return new SectionStream(Channels.newInputStream(channel), length);
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        if (remaining == 0) {
            return -1;
        }
        int count = super.read(bytes, offset, (int) Math.min(length, remaining));
        remaining -= Math.max(count, 0);
        return count;
    }

    @Override
    public long skip(long bytes) throws IOException {
        long skipped = super.skip(Math.min(bytes, remaining));
        remaining -= skipped;
        return skipped;
    }
}
