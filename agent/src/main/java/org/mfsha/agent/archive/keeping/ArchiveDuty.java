package org.mfsha.agent.archive.keeping;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.mfsha.agent.archive.Archive;
import org.mfsha.agent.archive.Branch;
import org.mfsha.agent.archive.Catalogue;
import org.mfsha.agent.archive.FormerLayout;
import org.mfsha.agent.archive.ImageFiles;
import org.mfsha.agent.archive.Segment;
import org.mfsha.agent.archive.Timeline;
import org.mfsha.agent.config.ArchiveConfig;
import org.mfsha.agent.status.ArchiveStatus;
import org.mfsha.agent.store.ImageStore;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.ProcessProtection;
import org.mfsha.moosefs.files.BaseFile;
import org.mfsha.moosefs.files.Image;
import org.mfsha.moosefs.files.Journal;

/** Keeps the archive, on a thread that gets the processor when nobody else wants it. Thread-safe. */
public final class ArchiveDuty implements AutoCloseable {
    private static final Logger LOG = System.getLogger(ArchiveDuty.class.getName());
    private static final long LOOK_SECONDS = 10;
    private static final long PRUNE_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long CLOSE_SECONDS = 5;
    private static final long PAUSE_POLL_MILLIS = 200;

    /** Several times the registration of the largest known installations. */
    private static final Duration MAX_PAUSE = Duration.ofMinutes(30);

    private final Charge charge;
    private final ImageStore store;
    private final Clock clock; // the time of day
    private final LongSupplier nanos; // never jumps
    private final Archive archive;
    private final Asides asides;
    private final Pruner pruner;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor(task ->
            Thread.ofPlatform().daemon().name("archive").unstarted(() -> {
                ProcessProtection.lowerPriorityOfThread()
                        .ifPresent(refused -> LOG.log(Level.WARNING, "archiving at full priority: {0}", refused));
                task.run();
            }));
    private Optional<Seen> before = Optional.empty();
    private Optional<Branch> history = Optional.empty(); // this cluster's, as far as this node knew it lately
    private long completeSeconds; // when the archive last had every change, since 1970
    private Optional<Long> prunedAt = Optional.empty(); // by the clock that never jumps
    private List<String> toldByPruner = List.of();
    private volatile ArchiveConfig config;
    private volatile List<String> problems = List.of();
    private volatile Optional<ArchiveStatus> kept = Optional.empty();

    /** The data in this node's charge. */
    public interface Charge {
        /** What mfsmaster works with; empty while this node is neither hot nor leads. */
        Optional<Live> live();

        /** This node's own copy of changes before a version is in the archive. */
        void dropChangesBefore(long version) throws IOException;

        /** For how long chunkservers have been registering with this node's mfsmaster; empty if they are not. */
        Optional<Duration> registering();
    }

    /** How far an image had come at the latest look. */
    private record Seen(Path image, long end) {}

    /** Does nothing before {@link #start}. */
    public ArchiveDuty(Charge charge, ImageStore store, ArchiveConfig config) {
        this(charge, store, config, Clock.systemUTC(), BootClock::nanos);
    }

    ArchiveDuty(Charge charge, ImageStore store, ArchiveConfig config, Clock clock, LongSupplier nanos) {
        this.charge = charge;
        this.store = store;
        this.clock = clock;
        this.nanos = nanos;
        this.archive = new Archive(store.archiveDirectory(), this::awaitRegistration);
        this.asides = new Asides(store, archive);
        this.pruner = new Pruner(archive, asides, clock, nanos);
        this.config = config;
    }

    /**
     * Leaves the CPU to a promoted mfsmaster. This thread's nice value is not enough: with autogroups it counts only within the
     * agent's session, which has the highest priority (sched(7)).
     */
    private void awaitRegistration() throws InterruptedIOException {
        try {
            while (charge.registering()
                    .filter(elapsed -> elapsed.compareTo(MAX_PAUSE) < 0)
                    .isPresent()) {
                // The end of registration is itself found by polling.
                if (closed.await(PAUSE_POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                    throw new InterruptedIOException("the agent is stopping");
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while archiving was paused for chunk registration");
        }
    }

    /** Begins. */
    public void start() {
        var _ = thread.scheduleWithFixedDelay(this::look, LOOK_SECONDS, LOOK_SECONDS, TimeUnit.SECONDS);
    }

    /** From the next look on. */
    public void reconfigure(ArchiveConfig changed) {
        config = changed;
    }

    /** What somebody should look at. */
    public List<String> problems() {
        return problems;
    }

    /** What the archive holds since the latest look that went well; empty before the first. */
    public Optional<ArchiveStatus> kept() {
        return kept;
    }

    /** Does once what is due; what fails is told by {@link #problems}. */
    void look() {
        Path pinned = archive.root().resolve("pinned-base");
        try {
            Files.deleteIfExists(pinned);
            Optional<Live> live =
                    charge.live().filter(each -> !each.lineage().records().isEmpty());
            if (live.isPresent()) {
                // The serving master may put a new file in the place of this one at any time.
                Files.createLink(pinned, live.get().image().resolve(Image.BASE_NAME));
                problems = keep(live.get(), BaseFile.open(pinned), config);
                Files.delete(pinned);
            } else {
                prune(config); // Without room this node may never get what it could work with.
            }
        } catch (IOException | RuntimeException e) {
            if (!thread.isShutdown()) {
                LOG.log(Level.WARNING, "the archive cannot be kept", e);
                problems = List.of("the archive in " + archive.root() + " cannot be kept: " + e.getMessage());
            }
        }
    }

    private List<String> keep(Live live, BaseFile base, ArchiveConfig wanted) throws IOException {
        history = Optional.of(new Branch(base.metadataId(), live.lineage()));
        prune(wanted);
        Catalogue all = archive.read();
        // What came since the last look may belong to an epoch that this node has not entered yet.
        long end = before.filter(seen -> seen.image().equals(live.image()))
                .map(Seen::end)
                .orElse(0L);
        before = Optional.of(new Seen(live.image(), live.journals().getLast().nextVersion()));
        List<ImageFiles.Log> logs = new ArrayList<>();
        for (Journal journal : live.journals()) {
            Optional<Path> file = journal.file().startsWith(live.image())
                    ? ImageFiles.changelogWith(journal.firstVersion(), live.image())
                    : Optional.of(journal.file());
            file.ifPresent(there -> logs.add(new ImageFiles.Log(there, journal.firstVersion(), journal.nextVersion())));
        }
        Timeline image = ImageFiles.of(live.image().getFileName().toString(), live.lineage(), base, logs, end);
        if (base.version() <= end) {
            archive(image, end, all, wanted);
        }
        asides.sweep(
                base.metadataId(), live.journals().stream().map(Journal::file).toList());
        kept = Optional.of(new ArchiveStatus(all.archived().size(), all.archivedBytes(), clock.millis()));
        return Stream.concat(all.problems().stream(), toldByPruner.stream()).toList();
    }

    /** Comes before everything that needs room, which may fail. */
    private void prune(ArchiveConfig wanted) throws IOException {
        long now = nanos.getAsLong();
        if (history.isPresent()
                && prunedAt.filter(last -> now - last < PRUNE_NANOS).isEmpty()) {
            prunedAt = Optional.of(now);
            archive.unlessRead(() -> FormerLayout.convert(archive, store));
            toldByPruner = pruner.prune(history.get(), wanted);
        }
    }

    /** Archives changes now and then, or when there are many, and a base once a day. */
    private void archive(Timeline image, long end, Catalogue all, ArchiveConfig wanted) throws IOException {
        Timeline own = all.of(image.branch());
        Optional<Long> missing = own.missing(image);
        boolean many = missing.isPresent() && end - missing.get() >= Archive.CHANGES_PER_FILE;
        boolean complete = missing.isEmpty() && own.baseFor(end).isPresent();
        if (!complete && (missing.isEmpty() || many || age(completeSeconds) >= wanted.segmentMinutes() * 60)) {
            complete = archive.absorb(image);
            own = archive.read().of(image.branch());
        }
        if (complete) {
            completeSeconds = clock.instant().getEpochSecond();
        }
        Segment base = image.bases().getLast();
        charge.dropChangesBefore(Math.min(base.first(), own.missing(image).orElse(end)));
        Segment newest = own.bases().getLast();
        if (newest.first() < base.first() && age(newest.latest()) >= wanted.baseHours() * 3600) {
            archive.add(base, own.branch());
            LOG.log(Level.INFO, "archived the metadata of version {0}", Long.toString(base.first()));
        }
    }

    /** A clock that was set back makes nothing wait for years. */
    private long age(long seconds) {
        return Math.abs(clock.instant().getEpochSecond() - seconds);
    }

    /** Ends; what is being written is left unfinished and done again at the next start. */
    @Override
    public void close() {
        thread.shutdownNow();
        closed.countDown();
        try {
            if (!thread.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
                LOG.log(Level.WARNING, "the archive's thread does not end");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
