package org.mfsha.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.lab.system.Commands;

/** Runs {@code scripts/test affected} in a small repository with two parts. */
class AffectedPartsTest {
    private static final String AGENT = "agent/src/main/java/org/mfsha/agent/";
    private static final Path CHECKOUT = Path.of(System.getProperty("mfsha.root"));
    private static final String LONG = "@Tag(\"long\") ";
    private static final String COMMIT =
            "git add . && git -c user.name=a -c user.email=a@b commit -q --no-gpg-sign -m change";
    private static final String PARTS = """
            [first]
            paths = agent.serving
            classes = FirstTest
            [second]
            paths = docs/guide.md
            classes = SecondTest
            """;

    @TempDir
    private Path root;

    @BeforeEach
    void createRepository() throws Exception {
        write("scripts/test", Files.readString(CHECKOUT.resolve("scripts/test")));
        write(".ci/test-parts", PARTS);
        write("agent/pom.xml", "");
        write("lab/pom.xml", "");
        write("docs/guide.md", "");
        write(AGENT + "serving/proxy/Relay.java", "class Relay {}");
        write("lab/src/main/java/Tool.java", "class Tool {}");
        write("lab/src/test/java/Helper.java", "class Helper { Tool tool; }");
        write("lab/src/test/java/FirstTest.java", "/** Needs no Helper. */\n" + LONG + "class FirstTest {}");
        write("lab/src/test/java/SecondTest.java", LONG + "class SecondTest { Helper helper; }");
        shell("git init -q && " + COMMIT);
    }

    @ParameterizedTest
    @CsvSource({
        AGENT + "serving/proxy/Relay.java, first",
        AGENT + "serving/Untracked.java, first",
        AGENT + "unlisted/Code.java, first second",
        "agent/pom.xml, first second",
        "docs/guide.md, second",
        "docs/other.md, ''",
        "lab/src/main/java/Tool.java, second",
        "lab/src/test/java/ShortTest.java, ''"
    })
    void selectsPartsThatFileCanAffect(String file, String parts) throws Exception {
        write(file, "changed");

        assertThat(affectedSince("HEAD")).isEqualTo(parts);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                AGENT + "runtime/CoreLoop.java",
                AGENT + "workers/Workers.java",
                AGENT + "config/Key.java",
                "linux/src/main/java/org/mfsha/linux/BootClock.java",
                "agent/pom.xml",
                "native/Makefile",
                "bin/mfsha"
            })
    void sharedCodeAffectsAllPartsEvenIfOnePartListsIt(String file) throws Exception {
        assertThat(CHECKOUT.resolve(file))
                .as("after a move, correct SHARED in scripts/test")
                .exists();
        write(".ci/test-parts", PARTS.replace("agent.serving", Path.of(file).getParent() + "/"));
        shell(COMMIT);
        write(file, "changed");

        assertThat(affectedSince("HEAD")).isEqualTo("first second");
    }

    @Test
    void movedFileAffectsPartOfItsFormerPath() throws Exception {
        shell("git mv " + AGENT + "serving/proxy/Relay.java docs");

        assertThat(affectedSince("HEAD")).isEqualTo("first");
    }

    @Test
    void rejectsUnknownCommit() {
        assertThatIOException().isThrownBy(() -> affectedSince("nowhere")).withMessageContaining("name a commit");
    }

    @Test
    void rejectsPartWhosePathNoLongerExists() throws Exception {
        Files.delete(root.resolve("docs/guide.md"));

        assertThatIOException()
                .isThrownBy(() -> affectedSince("HEAD"))
                .withMessageContaining("second lists docs/guide.md");
    }

    private String affectedSince(String commit) throws IOException, InterruptedException {
        return shell("python3 scripts/test affected " + commit)
                .lines()
                .map(line -> line.split(" ", 2)[0])
                .collect(Collectors.joining(" "));
    }

    private String shell(String command) throws IOException, InterruptedException {
        return Commands.run("env", "-C", root.toString(), "sh", "-c", command);
    }

    private void write(String file, String text) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        Files.writeString(root.resolve(file), text);
    }
}
