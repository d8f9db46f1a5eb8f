package org.mfsha.linux.zstd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ZstdTest {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 1000, 128 * 1024, 128 * 1024 + 1, 3_000_000})
    void roundTripsDataOfVariousSizes(int bytes) throws IOException {
        byte[] plain = sampleChangelog(bytes);

        assertThat(decompressed(compressed(plain))).isEqualTo(plain);
    }

    @Test
    void roundTripsIncompressibleData() throws IOException {
        byte[] noise = new byte[1_000_000];
        new SplittableRandom(1).nextBytes(noise);

        assertThat(decompressed(compressed(noise))).isEqualTo(noise);
    }

    @Test
    void compressesChangelogToLessThanThirtyPercent() throws IOException {
        assertThat(compressed(sampleChangelog(1_000_000)).length).isLessThan(300_000);
    }

    @Test
    void rejectsTruncatedInput() throws IOException {
        byte[] compressed = compressed(sampleChangelog(500_000));

        for (int cut : new int[] {1, 4, 5, compressed.length / 2, compressed.length - 5}) {
            byte[] truncated = Arrays.copyOf(compressed, compressed.length - cut);
            assertThatThrownBy(() -> decompressed(truncated))
                    .as("%d bytes cut", cut)
                    .isInstanceOf(EOFException.class);
        }
    }

    @Test
    void detectsFlippedBit() throws IOException {
        byte[] compressed = compressed(sampleChangelog(100_000));

        for (int offset = 0; offset < compressed.length; offset += compressed.length / 50) {
            byte[] damaged = compressed.clone();
            damaged[offset] ^= 0x10;
            assertThatThrownBy(() -> decompressed(damaged))
                    .as("byte %d", offset)
                    .isInstanceOf(IOException.class);
        }
    }

    @Test
    void readsConcatenatedFramesAsOneStream() throws IOException {
        var both = new ByteArrayOutputStream();
        both.write(compressed(sampleChangelog(200_000)));
        both.write(compressed(new byte[] {1, 2, 3}));

        assertThat(decompressed(both.toByteArray())).hasSize(200_003).endsWith(1, 2, 3);
    }

    @Test
    void zstdCommandDecompressesOutput() throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/zstd")), "zstd is not installed");
        byte[] plain = sampleChangelog(3_000_000);
        Path file = Files.write(directory.resolve("file.zst"), compressed(plain));

        Process zstd = new ProcessBuilder("zstd", "-q", "-d", file.toString())
                .redirectErrorStream(true)
                .start();

        assertThat(zstd.waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(Files.readAllBytes(directory.resolve("file"))).isEqualTo(plain);
    }

    /** The header of an empty frame, whose window has 2^23 or 2^24 bytes (RFC 8878, section 3.1.1). */
    @Test
    void rejectsWindowAboveEightMebibytes() throws IOException {
        byte[] frame = {0x28, (byte) 0xb5, 0x2f, (byte) 0xfd, 0, 13 << 3, 1, 0, 0};
        assertThat(decompressed(frame)).isEmpty();

        frame[5] = 14 << 3;
        assertThatThrownBy(() -> decompressed(frame)).hasMessageContaining("too much memory");
    }

    /** The tests run with the launcher's option, and other calls would block the garbage collector. */
    @ParameterizedTest
    @ValueSource(classes = {ZstdCompressCtx.class, ZstdDecompressCtx.class})
    void launcherSelectsJniCalls(Class<?> context) {
        assertThat(Path.of(System.getProperty("mfsha.root"), "bin/mfsha"))
                .content()
                .contains("-Djdk.util.jar.enableMultiRelease=" + System.getProperty("jdk.util.jar.enableMultiRelease"));
        assertThat(context.getDeclaredMethods())
                .filteredOn(method -> method.getName().endsWith("ompressDirectByteBufferStream0"))
                .singleElement()
                .matches(method -> Modifier.isNative(method.getModifiers()));
    }

    private static byte[] sampleChangelog(int bytes) {
        var random = new SplittableRandom(7);
        var text = new StringBuilder();
        for (int version = 1; text.length() < bytes; version++) {
            text.append(version)
                    .append(": ")
                    .append(1_790_000_000 + version / 100)
                    .append("|CREATE(")
                    .append(random.nextInt(1000))
                    .append(",file")
                    .append(random.nextInt(100_000))
                    .append(",1,420,0,1000,1000,0):")
                    .append(10_000 + version)
                    .append('\n');
        }
        return Arrays.copyOf(text.toString().getBytes(java.nio.charset.StandardCharsets.ISO_8859_1), bytes);
    }

    private static byte[] compressed(byte[] plain) throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (var out = new ZstdOutput(bytes)) {
            // Write in blocks of varying size, as real callers do.
            for (int from = 0, blockBytes = 1;
                    from < plain.length;
                    from += blockBytes, blockBytes = blockBytes * 3 % 200_000 + 1) {
                out.write(plain, from, Math.min(blockBytes, plain.length - from));
            }
        }
        return bytes.toByteArray();
    }

    private static byte[] decompressed(byte[] compressed) throws IOException {
        try (var in = new ZstdInput(new ByteArrayInputStream(compressed))) {
            return in.readAllBytes();
        }
    }
}
