package org.mfsha.moosefs.takeover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.compare.BaseComparison;
import org.mfsha.moosefs.compare.Comparison;
import org.mfsha.moosefs.files.BaseFile;
import org.mfsha.moosefs.files.Image;
import org.mfsha.moosefs.files.ImageAssembler;
import org.mfsha.moosefs.files.ImageSource;
import org.mfsha.moosefs.files.LogLine;
import org.mfsha.moosefs.testing.SmallWorld;
import org.mfsha.moosefs.testing.TestBases;

/** A MooseFS that is newer than this program, made of the one that is here. */
@Tag("moosefs")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class UnknownMooseFsTest {
    private SmallWorld world;

    /** Ends with a write that has not ended. */
    private List<LogLine> history;

    private Path directory;

    @BeforeAll
    void makeAWorld(@TempDir Path temporary) throws Exception {
        directory = temporary;
        world = SmallWorld.in(temporary);
        history = world.linesAnd(
                "SESADD(#77,1,8,0000,0,0,999,999,1,9,0,4294967295,0x00000000,2130706433,/mnt/c):3",
                "SESDEL(3)",
                "CHUNKADD(10,1,1800001000)",
                "WRITE(3,2,1,0):11");
    }

    /** mfsmaster knows what the change does, and ends where a takeover line is wrong. */
    @ParameterizedTest
    @ValueSource(strings = {"SESADD", "SESDEL", "CREATE", "SNAPSHOT", "ACQUIRE", "WRITE", "UNLOCK", "CHUNKADD"})
    void whicheverChangeIsNotUnderstoodMfsmasterAcceptsTheTakeoverLines(String unknown) throws Exception {
        assumeTrue(history.stream().anyMatch(line -> line.operation().equals(Optional.of(unknown))), "another MooseFS");
        TakeoverLines follower = follow(unknown::equals);

        assertThat(follower.notUnderstood()).containsExactly("change " + renamed(unknown));
        assertThat(restoredWith(unknown, follower).version()).isEqualTo(follower.nextVersion());
    }

    @Test
    void whenNoChangeIsUnderstoodMfsmasterAcceptsTheTakeoverLines() throws Exception {
        TakeoverLines follower = follow(_ -> true);

        assertThat(follower.notUnderstood()).hasSizeGreaterThan(5);
        assertThat(restoredWith("all", follower).version()).isEqualTo(follower.nextVersion());
    }

    @Test
    void metadataInLayoutsThatAreNotKnownBecomesAnImageAndAStandbyFollowsIt() throws Exception {
        Path source = Files.createDirectory(directory.resolve("source"));
        newer(world.saved("saved"), source.resolve("metadata.mfs"), (byte) 1);
        BaseFile base = BaseFile.open(source.resolve("metadata.mfs"));
        long version = base.version();
        Files.writeString(
                source.resolve("changelog.0.mfs"),
                version + ": 1800000001|WORM_SEAL[3;forever]\n" + (version + 1)
                        + ": 1800000002|SESADD(#77,1,8,0000,0,0,999,999,0xFFFF,0,1,0x0,1,{new},/mnt/c):7\n");

        Image image =
                ImageAssembler.assemble(ImageSource.scan(source), directory.resolve("image"), OptionalLong.empty());
        assertThat(image.nextVersion()).isEqualTo(version + 2);

        TakeoverLines follower = TakeoverLines.from(BaseFile.open(image.base()), SmallWorld.NOW);
        for (String line : Files.readAllLines(image.changelog())) {
            follower.accept(LogLine.split(line));
        }
        TakeoverLines.Plan plan = follower.at(version + 2, SmallWorld.NOW + 3, true, false);
        assertThat(plan.lines()).extracting(LogLine::text).containsExactly("1800000003|SESDISCONNECTED(7)");
        assertThat(plan.numbersAreSafe()).isFalse();
        assertThat(follower.notUnderstood())
                .contains("change without a name")
                .anyMatch(name -> name.matches("section SESS 1\\.1\\d"))
                .hasSizeBetween(5, 7);
    }

    @Test
    void aComparisonLeavesOutWhatItDoesNotKnowAndSaysSo() throws Exception {
        BaseFile saved = world.saved("compared");
        BaseFile leader = newer(saved, directory.resolve("leader"), (byte) 1);
        BaseFile here = newer(saved, directory.resolve("here"), (byte) 2);

        Comparison comparison = BaseComparison.of(leader, here);

        assertThat(comparison.isEqual()).isTrue();
        assertThat(comparison.sections()).isEmpty();
        assertThat(comparison.leftOut()).hasSize(saved.sections().size() + 1).contains("WORM (layout 1.0)");
    }

    private TakeoverLines follow(Predicate<String> unknown) throws IOException {
        TakeoverLines follower = TakeoverLines.from(world.base(), SmallWorld.NOW);
        for (LogLine line : history) {
            String operation = line.operation().orElseThrow();
            follower.accept(
                    unknown.test(operation)
                            ? new LogLine(line.version(), line.text().replaceFirst(operation, renamed(operation)))
                            : line);
        }
        return follower;
    }

    private BaseFile restoredWith(String name, TakeoverLines follower) throws Exception {
        List<LogLine> lines = new ArrayList<>(history);
        for (LogLine line : follower.at(follower.nextVersion(), SmallWorld.NOW + 1, true, false)
                .lines()) {
            lines.add(line);
            follower.accept(line);
        }
        return world.restored("without-" + name, lines);
    }

    /** The first letters tell what a change is about. */
    private static String renamed(String operation) {
        return operation.substring(0, 3) + "_NEW" + operation.substring(3);
    }

    /** The same metadata with one more section, and every record of the others longer, in a later layout. */
    private static BaseFile newer(BaseFile base, Path file, byte more) throws IOException {
        Map<String, byte[]> sections = new LinkedHashMap<>();
        for (BaseFile.Section section : base.sections()) {
            try (InputStream in = base.open(section)) {
                byte[] content = in.readAllBytes();
                byte[] longer = new byte[content.length * 2];
                for (int i = 0; i < content.length; i++) {
                    longer[2 * i] = content[i];
                    longer[2 * i + 1] = more;
                }
                sections.put(section.name() + " 1.>", longer);
            }
        }
        sections.put("WORM 1.0", new byte[] {more});
        return BaseFile.open(TestBases.write(file, base.version(), base.metadataId(), sections));
    }
}
