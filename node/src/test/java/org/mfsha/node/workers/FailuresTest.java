package org.mfsha.node.workers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FailuresTest {
    private static String messageOf(ThrowingCallable failing) {
        return Failures.message(catchThrowable(failing));
    }

    @Test
    void errorOfTheFileSystemHasItsPathAndItsReason(@TempDir Path directory) throws IOException {
        Path file = Files.createFile(directory.resolve("file"));
        Path missing = directory.resolve("missing");

        assertThat(messageOf(() -> Files.delete(missing))).isEqualTo(missing + ": no such file or directory");
        assertThat(messageOf(() -> Files.createFile(file))).isEqualTo(file + ": file exists");
        assertThat(messageOf(() -> {
                    try (var _ = Files.newDirectoryStream(file)) {}
                }))
                .isEqualTo(file + ": not a directory");
        assertThat(messageOf(() -> Files.delete(directory))).isEqualTo(directory + ": directory not empty");
        assertThat(Failures.message(new AccessDeniedException("/a"))).isEqualTo("/a: permission denied");
    }

    @Test
    void otherMessagesStayAsTheyAre() {
        assertThat(Failures.message(new AccessDeniedException("/a", null, "why")))
                .isEqualTo("/a: why");
        assertThat(Failures.message(new FileSystemException("/a"))).isEqualTo("/a");
        assertThat(Failures.message(new IOException())).isEqualTo("java.io.IOException");
    }
}
