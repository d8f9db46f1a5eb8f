package org.mfsha.agent.verify;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.master.OfflineRestore;
import org.mfsha.agent.progress.FilesRead;
import org.mfsha.agent.progress.Progress;
import org.mfsha.agent.status.Verification;
import org.mfsha.agent.store.ImageStore;
import org.mfsha.moosefs.compare.BaseComparison;
import org.mfsha.moosefs.compare.Comparison;
import org.mfsha.moosefs.compare.Divergence;
import org.mfsha.moosefs.files.BaseFile;
import org.mfsha.moosefs.files.Image;
import org.mfsha.moosefs.files.ImageAssembler;
import org.mfsha.moosefs.files.ImageSource;
import org.mfsha.moosefs.takeover.ClosedSessions;
import org.mfsha.moosefs.takeover.ReplayFilter;
import org.mfsha.moosefs.wire.BaseDownload;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MooseVersion;

/** Proves one image at a time; the image itself is only read. Slow. Not thread-safe. */
public final class Verifier {
    private static final Logger LOG = System.getLogger(Verifier.class.getName());
    private static final List<String> LOCK_SECTIONS = List.of("FLCK", "PLCK");
    private static final String WORK = "verify-";
    private static final Duration DOWNLOAD_STEP = Duration.ofSeconds(10);
    /** Loading 100 million inodes takes minutes, at the lowest priority a multiple of that. */
    private static final Duration RESTORE_LIMIT = Duration.ofHours(2);

    private static final DateTimeFormatter CLOCK =
            DateTimeFormatter.ofPattern("HH:mm", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final ImageStore store;
    private final MasterLauncher launcher;
    private final Progress progress;
    private final Headroom headroom = new Headroom(Path.of("/proc"));

    /**
     * @param store where images are, and where what differed is kept
     * @param launcher of the same mfsmaster that serves
     * @param progress is told how far a verification is
     */
    public Verifier(ImageStore store, MasterLauncher launcher, Progress progress) {
        this.store = store;
        this.launcher = launcher;
        this.progress = progress;
    }

    /** Removes what a verification left that an end of the agent broke off. */
    public void clearLeftovers() {
        try (Stream<Path> entries = Files.list(store.run())) {
            for (Path entry : entries.filter(
                            each -> each.getFileName().toString().startsWith(WORK))
                    .toList()) {
                delete(entry);
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "what an earlier verification left cannot be removed", e);
        }
    }

    /**
     * Compares an image with what its leader saves when it is asked to, or saved last.
     *
     * @param present what could be verified now; the verification is broken off when this node is no hot standby any more
     */
    public Verification verify(Subject subject, Supplier<Optional<Subject>> present) throws InterruptedException {
        long begun = System.nanoTime();
        try {
            return compare(subject, present, begun);
        } catch (NotNowException e) {
            return result(Verification.Result.NOT_COMPARED, 0, e.getMessage(), List.of(), begun);
        } catch (IOException | RuntimeException e) {
            if (present.get().isEmpty()) {
                String text = "broken off: this node is no hot standby any more";
                return result(Verification.Result.NOT_COMPARED, 0, text, List.of(), begun);
            }
            LOG.log(Level.ERROR, "the verification of " + subject.image() + " failed", e);
            return result(Verification.Result.FAILED, 0, String.valueOf(e.getMessage()), List.of(), begun);
        }
    }

    private Verification compare(Subject subject, Supplier<Optional<Subject>> present, long begun)
            throws IOException, InterruptedException, NotNowException {
        BooleanSupplier wanted = () -> present.get().isPresent();
        headroom.checkMemory(subject.pid());
        checkMooseFs(subject);
        Path changelog = subject.image().resolve(Image.CHANGELOG_NAME);
        // Before the leader saves all its metadata for this; it is about as large as this node's.
        headroom.checkDisk(store.run(), Files.size(subject.image().resolve(Image.BASE_NAME)), changelog);
        BaseDownload.Saved saved = fetch(
                        subject, () -> launcher.saveRequest().await(subject.nextVersion(), subject.master(), wanted))
                .orElseThrow(
                        () -> new NotNowException(subject.leader() + " has never saved its metadata" + nextSave()));
        checkVersion(subject, saved.version(), present);
        headroom.checkDisk(store.run(), saved.sizeBytes(), changelog);
        Path work = Files.createDirectory(store.run().resolve(WORK + System.currentTimeMillis()));
        boolean keep = false;
        try {
            Path fetched = Files.createDirectory(work.resolve("leader"));
            progress.begin(
                    "fetching what " + subject.leader() + " saved",
                    saved.sizeBytes(),
                    () -> FilesRead.sizeOfAll(fetched));
            BaseFile leader = fetch(subject, () -> BaseDownload.baseInto(fetched, subject.master(), DOWNLOAD_STEP));
            checkVersion(subject, leader.version(), present); // It may have saved again meanwhile.
            Image image = ImageAssembler.assemble(
                    ImageSource.scan(subject.image()), work.resolve("rebuilt"), OptionalLong.of(leader.version()));
            ReplayFilter filter = ReplayFilter.from(BaseFile.open(image.base()), store.rejectedEntries()::isSkipped);
            filter.applyTo(image.changelog(), _ -> {});
            OfflineRestore.tell(progress, "rebuilding the image", image.directory());
            BaseFile rebuilt = BaseFile.open(launcher.offlineRestore().run(image.directory(), RESTORE_LIMIT, wanted));
            progress.begin("comparing", FilesRead.here(List.of(leader.path())));
            Comparison comparison = BaseComparison.of(leader, rebuilt, ClosedSessions.oneSided(leader, rebuilt));
            if (filter.lacksLocks()) {
                comparison = comparison.without(LOCK_SECTIONS, "the standby gets some locks only at a takeover");
            }
            keep = !comparison.isEqual();
            return keep ? different(subject, comparison, work, begun) : equal(subject, comparison, begun);
        } finally {
            progress.end();
            if (!keep) {
                delete(work);
            }
        }
    }

    private interface Fetch<T> {
        T run() throws IOException, InterruptedException;
    }

    /** A connection that breaks says nothing about the image. */
    private static <T> T fetch(Subject subject, Fetch<T> fetch) throws NotNowException, InterruptedException {
        try {
            return fetch.run();
        } catch (IOException e) {
            throw new NotNowException("what " + subject.leader() + " saved cannot be fetched: " + e.getMessage());
        }
    }

    /**
     * Two versions of MooseFS save the same metadata in different layouts, and one tidies up what the other has left (4.59.2 the
     * storage classes of 4.57.5: storageclass.c, sclass_load).
     */
    private void checkMooseFs(Subject subject) throws NotNowException, InterruptedException {
        String leaders = fetch(subject, () -> {
                    try (MasterProbe master = MasterProbe.connect(subject.master(), DOWNLOAD_STEP)) {
                        return master.version();
                    }
                })
                .toString();
        String here = MooseVersion.told(launcher.installedVersion())
                .map(MooseVersion::toString)
                .orElse("of an unknown version");
        if (!here.equals(leaders)) {
            throw new NotNowException(
                    subject.leader() + " runs MooseFS " + leaders + ", which may save the same metadata in"
                            + " another way than the " + here + " of this node: try again when both have the same");
        }
    }

    private static void checkVersion(Subject subject, long saved, Supplier<Optional<Subject>> present)
            throws NotNowException {
        if (saved <= subject.baseVersion()) {
            throw new NotNowException(
                    subject.nextVersion() == subject.baseVersion()
                            ? "nothing to compare: there was no change since this node's image was made from version "
                                    + subject.baseVersion()
                            : "nothing to compare with: " + subject.leader()
                                    + " has not saved its metadata since this node's image was made from version "
                                    + subject.baseVersion() + nextSave());
        }
        // It has gone on since the verification began.
        long nextVersion = present.get()
                .filter(now -> now.image().equals(subject.image()))
                .orElse(subject)
                .nextVersion();
        if (saved > nextVersion) {
            throw new NotNowException("this node has changes up to version " + nextVersion + ", " + subject.leader()
                    + " saved version " + saved + ": try again when it has caught up");
        }
    }

    /** MooseFS saves on whole hours, every METADATA_SAVE_FREQ hours (metadata.c, meta_dostoreall). */
    private static String nextSave() {
        Instant hour = Instant.now().truncatedTo(ChronoUnit.HOURS).plus(1, ChronoUnit.HOURS);
        return "; MooseFS saves on whole hours, next at " + CLOCK.format(hour)
                + " UTC unless METADATA_SAVE_FREQ is above 1";
    }

    private static Verification equal(Subject subject, Comparison comparison, long begun) {
        String text = "equal to what " + subject.leader() + " saved at version " + comparison.version() + ": base "
                + subject.baseVersion() + " and " + (comparison.version() - subject.baseVersion()) + " changes, "
                + comparison.sections().size() + " sections"
                + (comparison.leftOut().isEmpty() ? "" : "; not compared: " + String.join(", ", comparison.leftOut()));
        return result(Verification.Result.EQUAL, comparison.version(), text, List.of(), begun);
    }

    private Verification different(Subject subject, Comparison comparison, Path work, long begun) throws IOException {
        Path kept = store.archive(work, ImageStore.DIFFERS);
        List<String> differences =
                comparison.divergences().stream().map(Divergence::inWords).toList();
        String text = "image " + subject.image().getFileName() + " DIFFERS from what " + subject.leader()
                + " saved at version " + comparison.version() + " in "
                + String.join(
                        ", ",
                        comparison.divergences().stream()
                                .map(Divergence::section)
                                .toList())
                + "; both are kept in " + kept;
        return result(Verification.Result.DIFFERENT, comparison.version(), text, differences, begun);
    }

    private static Verification result(
            Verification.Result result, long version, String text, List<String> differences, long begun) {
        long millis = Duration.ofNanos(System.nanoTime() - begun).toMillis();
        return new Verification(
                Instant.ofEpochMilli(System.currentTimeMillis()), result, version, text, differences, millis);
    }

    private static void delete(Path tree) throws IOException {
        try (Stream<Path> files = Files.walk(tree)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        }
    }
}
