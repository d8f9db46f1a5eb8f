package org.mfsha.moosefs.simulation;

import static org.mfsha.moosefs.simulation.Events.MILLI;
import static org.mfsha.moosefs.simulation.Events.SECOND;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.recovery.AbsentMounts;
import org.mfsha.moosefs.recovery.PreviousMaster.Evidence;
import org.mfsha.moosefs.simulation.Application.Kind;
import org.mfsha.moosefs.simulation.Metadata.Entry;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;
import org.mfsha.moosefs.takeover.commands.ChunkResolution;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.testing.TestMetadataFiles;
import org.mfsha.moosefs.wire.ReplyRecord;

/**
 * One run of a MooseFS cluster through up to three takeovers, determined by its seed. The master, the mounts and the
 * chunkservers are models of MooseFS's source. The takeover entries, the inherited state and the proxy's decisions come
 * from the production classes.
 */
final class Simulation {
    private static final long TIME_LIMIT = 3_600 * SECOND;
    private static final long START_SECONDS = 1_000_000;
    private static final MetadataFile CHECKPOINT = emptyCheckpoint();

    private record Fault(String operation, Runnable action) {}

    final Events events;
    final Settings settings;
    final Ledger ledger;
    final List<Mount> mounts = new ArrayList<>();
    final List<Chunkserver> chunkservers = new ArrayList<>();
    final Map<String, Long> counters = new TreeMap<>();
    Optional<Inbox> inbox = Optional.empty();
    Optional<SharedNames> names = Optional.empty();

    /** In one seed in five, mounts return up to 120 s late, apply invalidations slowly, and read under file locks. */
    final boolean hasLateMounts;

    /** When the standby has last fetched the leader's {@link AbsentMounts}. */
    long fetchedAt;

    private AbsentMounts fetched = AbsentMounts.NONE;

    /** One seed in eight changes names instead of writing to files. */
    private final boolean changesNames;

    private final Optional<Script> script;
    private final boolean proxied;
    private final Set<Invariant> checked;
    private final List<Application> applications = new ArrayList<>();
    private final Map<Integer, Runnable> racingBackups = new TreeMap<>();
    private Set<Long> listedSessions = Set.of();
    private Runnable atTakeover = () -> {};
    private Master master;
    private Optional<Leader> leader = Optional.empty();
    private Optional<Fault> imminentFault = Optional.empty();
    private int lastInode = 1;
    private int faultsInProgress;
    private boolean lostEntries;
    private long lastEventAt;
    private long workloadEndsAt = Long.MAX_VALUE;

    /** @param proxied false to run plain MooseFS with the takeover entries only */
    Simulation(long seed, boolean proxied, Set<Invariant> checked, boolean tracing) {
        this.changesNames = seed % 8 == 3;
        this.hasLateMounts = seed % 5 == 1 || seed < 0;
        this.proxied = proxied;
        this.checked = checked;
        this.events = new Events(seed, tracing);
        this.script = Script.of(seed);
        this.settings = script.map(Script::settings).orElseGet(() -> Settings.random(events));
        this.ledger = new Ledger(this);
        this.master = new Master(this, List.of());
    }

    private static MetadataFile emptyCheckpoint() {
        try {
            Path file = Files.createTempFile("mfsha-simulation-", ".mfs");
            file.toFile().deleteOnExit();
            return MetadataFile.open(TestMetadataFiles.write(file, 1, 7, Map.of()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Optional<Invariant.Violation> findViolation() {
        try {
            run();
            return Optional.empty();
        } catch (Invariant.Violation violation) {
            return Optional.of(violation);
        }
    }

    void run() {
        events.trace(0, settings::toString);
        for (int number = 1; number <= settings.chunkservers(); number++) {
            chunkservers.add(new Chunkserver(this, number));
            master.connect(chunkservers.getLast());
            master.log(0, "CSDBOP(0," + ((10 << 24) + number) + ",9422," + number + ")", _ -> {});
        }
        master.chunks.allowReplication();
        for (int session = 1; session <= settings.mounts(); session++) {
            mounts.add(new Mount(this, session));
            mounts.getLast().connect();
            master.log(0, "SESCONNECTED(" + session + ")", _ -> {});
        }
        script.ifPresentOrElse(this::schedule, this::scheduleRandomly);
        fetchAbsentMounts();

        boolean ended = events.runUntil(this::hasEnded, TIME_LIMIT);
        ledger.require(ended, Invariant.RECOVERY_ENDS, 0, this::describeUnfinished);
        leader.ifPresent(last -> ledger.reported(last.risks()));
        ledger.verifyDisks(master.metadata);
        count("runs");
    }

    private void scheduleRandomly() {
        long takeoverAt = 2 * SECOND + events.between(0, settings.chunkserverFaults() > 50 ? 14 * SECOND : SECOND);
        if (changesNames) {
            names = Optional.of(new SharedNames(this));
        } else {
            addFiles(takeoverAt);
        }
        if (events.percent(settings.chunkserverFaults())) {
            // Stalls the writes that are in progress at the takeover, or leaves outdated copies.
            long lead = events.between(0, events.oneOf(SECOND, takeoverAt - SECOND));
            events.after(takeoverAt - lead, this::failChunkserver);
        }
        events.after(SECOND, () -> master.log(0, "ACCESS(1)", _ -> {}));
        int takeovers = (int) events.oneOf(1, 1, 1, 2, 2, 3);
        during(takeoverAt, () -> failMaster(takeovers));
    }

    private void schedule(Script faults) {
        int inode = createFile();
        List<OpenFile> files = mounts.stream().map(mount -> open(mount, inode)).toList();
        events.after(2 * SECOND, () -> faults.start(this, files));
    }

    /** Creates a file that only this mount has open. */
    OpenFile openNewFile(Mount mount) {
        return open(mount, createFile());
    }

    private int createFile() {
        int inode = newInode();
        master.log(
                0,
                "CREATE(1,f" + inode + ",1,420,0,0,0,0):" + inode,
                state -> state.files.put(inode, new Metadata.File()));
        return inode;
    }

    void crash() {
        replaceMaster(1, false, events.now());
    }

    /** Runs the action shortly after mfsmaster next logs this operation. */
    void afterNext(String operation, Runnable action) {
        imminentFault = Optional.of(new Fault(operation, action));
    }

    private void fetchAbsentMounts() {
        leader.ifPresent(current -> {
            fetched = current.absentMounts();
            fetchedAt = events.now();
        });
        events.after(SECOND, this::fetchAbsentMounts);
    }

    AbsentMounts fetchedAbsentMounts() {
        return fetched;
    }

    private void addFiles(long takeoverAt) {
        for (int files = (int) events.between(1, 3); files > 0; files--) {
            addFile(takeoverAt);
        }
        if (events.percent(25)) {
            inbox = Optional.of(new Inbox(this, mounts.getFirst(), mounts.getLast()));
        }
        if (events.percent(8)) {
            addMovingService(takeoverAt);
        } else if (events.percent(15)) {
            events.after(events.between(SECOND, takeoverAt - 100 * MILLI), () -> leave(takeoverAt));
        }
    }

    private void addFile(long takeoverAt) {
        int inode = createFile();
        Kind kind = List.of(Kind.APPENDER, Kind.APPENDER, Kind.WRITER, Kind.WRITER, Kind.TRUNCATER)
                .get(events.below(5));
        List<Mount> users =
                events.shuffled(mounts).subList(0, (int) events.between(events.percent(25) ? 1 : 2, mounts.size()));
        long earlyStart = events.percent(50) ? SECOND : takeoverAt - SECOND;
        for (Mount mount : users) {
            OpenFile file = open(mount, inode);
            boolean first = mount.equals(users.getFirst());
            if (first && kind != Kind.APPENDER) {
                mount.after(
                        100 * MILLI, () -> IntStream.range(0, Application.CELLS).forEach(file::write));
            }
            boolean reads = !first && (kind == Kind.TRUNCATER || (kind == Kind.WRITER && events.percent(30)));
            // A late start leaves the first user alone with the lock.
            long startAt = reads || events.percent(first && kind != Kind.TRUNCATER ? 100 : 40)
                    ? earlyStart
                    : takeoverAt + events.between(0, 3 * SECOND / 2);
            add(reads ? Kind.READER : kind, file, startAt + events.between(0, 500 * MILLI));
        }
        Mount admin = mounts.get(events.below(mounts.size()));
        if (kind == Kind.WRITER && events.percent(70)) {
            long startAt = takeoverAt + events.between(-SECOND, 5 * SECOND);
            addRacingBackup(new OpenFile(this, admin, inode), startAt);
        }
        if (kind != Kind.APPENDER && events.percent(40)) {
            // A snapshot before the takeover makes the next write or truncation duplicate its chunk.
            add(Kind.BACKUP, new OpenFile(this, admin, inode), takeoverAt + events.between(-SECOND / 2, SECOND));
        } else if (events.percent(10)) {
            add(Kind.OPERATOR, new OpenFile(this, admin, inode), takeoverAt + events.between(0, 2 * SECOND));
        }
    }

    /** A service appends to twelve logs, until its mount is lost with the master. It then starts on another mount. */
    private void addMovingService(long takeoverAt) {
        Mount from = mounts.getFirst();
        Mount to = mounts.getLast();
        boolean openBefore = events.percent(30);
        for (int i = 0; i < 12; i++) {
            int inode = createFile();
            add(Kind.APPENDER, open(from, inode), takeoverAt - events.between(0, 300 * MILLI));
            if (openBefore) {
                add(Kind.APPENDER, open(to, inode), takeoverAt + events.between(-300 * MILLI, SECOND));
            } else {
                Runnable others = atTakeover;
                atTakeover = () -> {
                    others.run();
                    add(Kind.APPENDER, open(to, inode), events.between(0, SECOND));
                };
            }
        }
        Runnable start = atTakeover;
        atTakeover = () -> {
            if (events.percent(30)) {
                ledger.expectErrors();
                from.die();
            } else {
                from.cutOff(events.between(2 * SECOND, events.oneOf(8 * SECOND, 40 * SECOND)));
            }
            start.run();
            Master first = master;
            during(5 * SECOND, () -> ledger.checkResponsive(to, first, takeoverAt));
        };
    }

    /** A mount loses its connection before the takeover. It is dead, or returns a little after the takeover. */
    private void leave(long takeoverAt) {
        Mount mount = mounts.get(events.below(mounts.size()));
        ledger.left(mount);
        if (events.percent(50)) {
            ledger.expectErrors();
            mount.die();
        } else {
            mount.cutOff(takeoverAt - events.now() + events.between(SECOND, 5 * SECOND));
        }
        for (Connection connection : List.copyOf(master.clients)) {
            if (connection.mount.equals(mount)) {
                master.disconnect(connection);
                mount.lostMasterAt = events.now();
                mount.disconnected(connection);
            }
        }
        master.log(0, "SESDISCONNECTED(" + mount.session + ")", _ -> {});
    }

    private OpenFile open(Mount mount, int inode) {
        var file = new OpenFile(this, mount, inode);
        mount.files.put(inode, file);
        master.log(0, "ACQUIRE(" + mount.session + "," + inode + ")", _ -> {});
        return file;
    }

    Application add(Kind kind, OpenFile file, long startAt) {
        var application = new Application(this, kind, file);
        applications.add(application);
        file.mount.after(startAt, application::start);
        return application;
    }

    /** Adds a backup that {@link #startsBackupOf} may start early. */
    void addRacingBackup(OpenFile file, long startAt) {
        Application backup = add(Kind.BACKUP, file, startAt);
        racingBackups.put(file.inode, () -> file.mount.after(0, backup::start));
    }

    /** Sometimes starts the file's snapshot, so that it can overtake a write on its way from the proxy to mfsmaster. */
    boolean startsBackupOf(int inode) {
        Runnable backup = racingBackups.remove(inode);
        boolean starts = backup != null && events.percent(60);
        if (starts) {
            backup.run();
        }
        return starts;
    }

    private void failChunkserver() {
        ledger.expectErrors();
        anyChunkserver().fail(failureTime(), events.percent(60));
    }

    private Chunkserver anyChunkserver() {
        return chunkservers.get(events.below(chunkservers.size()));
    }

    private long failureTime() {
        return events.between(SECOND, events.oneOf(5 * SECOND, 15 * SECOND, 40 * SECOND, 100 * SECOND));
    }

    /** Sometimes keeps mfsmaster's commands from the chunkservers first, as a firewall or a frozen agent does. */
    private void failMaster(int takeovers) {
        if (!events.percent(25)) {
            stopMaster(takeovers);
            return;
        }
        count("lost paths to chunkservers");
        (events.percent(70) ? chunkservers : List.of(anyChunkserver())).forEach(master.chunks::cutOff);
        if (events.percent(60)) {
            List.copyOf(racingBackups.keySet())
                    .forEach(inode -> racingBackups.remove(inode).run());
        }
        during(events.between(0, 3 * SECOND), () -> stopMaster(takeovers));
    }

    private void stopMaster(int takeovers) {
        if (events.percent(30)) {
            events.trace(0, () -> "a switchover starts");
            count("switchovers");
            long startedAt = events.now();
            master.drain();
            leader.ifPresent(Leader::drain);
            during(events.between(120 * MILLI, 400 * MILLI), () -> replaceMaster(takeovers, true, startedAt));
        } else {
            // A crash does most harm just after an operation. Without one, it comes at a random time.
            String operation =
                    List.of("WRITE", "UNLOCK", "LENGTH", "TRUNC", "none").get(events.below(5));
            if (inbox.isPresent() && events.percent(60)) {
                operation = "UNLINK";
            } else if (changesNames) {
                operation = List.of("CREATE(7,L", "UNLINK(7,L", "CREATE(7,S", "UNLINK(7,S", "MOVE")
                        .get(events.below(5));
            }
            var fault = new Fault(operation, () -> replaceMaster(takeovers, false, events.now()));
            count("crashes");
            imminentFault = Optional.of(fault);
            during(500 * MILLI, () -> trigger(fault));
        }
    }

    void logged(String operation) {
        imminentFault
                .filter(fault -> operation.startsWith(fault.operation))
                .ifPresent(fault -> events.after(
                        events.between(0, events.oneOf(settings.latency(), 2 * settings.lag())), () -> trigger(fault)));
    }

    private void trigger(Fault fault) {
        if (imminentFault.equals(Optional.of(fault))) {
            imminentFault = Optional.empty();
            fault.action.run();
        }
    }

    private void replaceMaster(int takeovers, boolean switchover, long outageStart) {
        Master old = master;
        boolean hostLost = !switchover && events.percent(70);
        events.trace(0, () -> "mfsmaster " + (switchover ? "stops" : hostLost ? "loses its host" : "crashes"));
        old.stop();
        List<Entry> stored = new ArrayList<>();
        for (Entry entry : old.changelog) {
            if (switchover || entry.storedAt() <= events.now()) {
                // After a takeover that may lack acknowledged entries, the earlier records no longer count.
                Optional<ReplyRecord.Owners> owners =
                        switchover || settings.synchronous() ? entry.owners() : Optional.empty();
                stored.add(new Entry(entry.text(), entry.inode(), 0, entry.change(), owners));
            } else {
                events.trace(entry.inode(), () -> "lost: " + entry.text());
                ledger.expectErrors(); // Chunkservers may have executed it.
                lostEntries = true;
                if (!settings.synchronous() && entry.inode() != 0) {
                    ledger.exempt(entry.inode(), "asynchronous replication lost a change");
                }
            }
        }
        Set<String> lostHost = new HashSet<>();
        if (hostLost && events.percent(settings.chunkserverFaults())) {
            Chunkserver colocated = anyChunkserver();
            lostHost.add(colocated.address());
            ledger.expectErrors();
            colocated.fail(events.percent(30) ? 2 * 60 * SECOND : failureTime(), false);
        }
        Set<Long> connected =
                old.clients.stream().map(client -> client.mount.session).collect(Collectors.toSet());
        listedSessions = connected;
        Set<Chunkserver> servers =
                chunkservers.stream().filter(old.chunks::isConnected).collect(Collectors.toSet());
        var current = new Leader.Predecessor(servers, connected, lostHost, outageStart);
        var predecessor = leader.map(known -> known.withAwaitedPeers(current)).orElse(current);
        Set<Long> carriedOver = new HashSet<>();
        if (switchover && proxied) {
            mounts.forEach(mount -> carriedOver.add(mount.session));
            leader.ifPresent(known -> carriedOver.removeAll(known.sessionsWithUnknownReservations()));
        }
        leader.ifPresent(known -> ledger.reported(known.risks()));
        Set<Evidence> evidence = EnumSet.noneOf(Evidence.class);
        if (switchover || settings.synchronous()) {
            evidence.add(Evidence.CHANGELOG_COMPLETE);
        }
        if (switchover && leader.filter(Leader::isHandingOver).isPresent()) {
            evidence.add(Evidence.REPLIES_DELIVERED);
        }
        leader = Optional.empty();
        ledger.masterStopped(connected, predecessor.outageStart());

        for (Mount mount : mounts) {
            if (!mount.isDead() && events.percent(4)) {
                ledger.expectErrors();
                mount.die();
            } else if (hasLateMounts && script.isEmpty() && !mount.wasCutOff() && events.percent(35)) {
                mount.cutOff(events.between(6 * SECOND, events.oneOf(25 * SECOND, 60 * SECOND, 120 * SECOND)));
            } else if (events.percent(settings.absentMounts())) {
                mount.cutOff(events.between(0, events.oneOf(2 * SECOND, 2 * SECOND, 12 * SECOND, 30 * SECOND)));
            }
            mount.masterStopped(old, !hostLost && !switchover);
        }
        long outage = switchover
                ? events.between(50 * MILLI, 300 * MILLI)
                : events.between(300 * MILLI, events.oneOf(SECOND, SECOND, SECOND, 15 * SECOND));
        during(outage, () -> {
            startMaster(stored, switchover, evidence, carriedOver, predecessor);
            if (switchover && proxied) {
                master.reservations.putAll(old.reservations);
            }
            if (events.percent(settings.chunkserverFaults() / 4)) {
                during(events.between(0, 3 * SECOND), this::failChunkserver);
            }
            if (takeovers == 1 && settings.synchronous() && events.percent(10)) {
                during(events.between(0, 2 * SECOND), () -> master.holdReplies(events.between(0, 8 * SECOND)));
            }
            if (takeovers > 1) {
                during(timeToNextFailure(), () -> failMaster(takeovers - 1));
            }
        });
    }

    /** The next takeover does most harm while a late mount is being recovered. */
    private long timeToNextFailure() {
        if (hasLateMounts && events.percent(70)) {
            long absence = mounts.stream().mapToLong(Mount::remainingCut).max().orElseThrow();
            return events.between(events.oneOf(0, absence), absence + 6 * SECOND) + 50 * MILLI;
        }
        return events.between(50 * MILLI, events.oneOf(SECOND, 4 * SECOND, 30 * SECOND));
    }

    /** Returns whether the last report lists a mount as absent, although it was connected at the last takeover. */
    boolean hadJustReturned(Mount mount) {
        return listedSessions.contains(mount.session)
                && fetchedAbsentMounts().mounts().stream().anyMatch(absent -> absent.session() == mount.session);
    }

    private void startMaster(
            List<Entry> stored,
            boolean switchover,
            Set<Evidence> evidence,
            Set<Long> carriedOver,
            Leader.Predecessor predecessor) {
        events.trace(0, () -> "the next mfsmaster listens");
        var ownerRecords = new ReplyRecords();
        try (TakeoverEntries planner = TakeoverEntries.from(CHECKPOINT, START_SECONDS)) {
            planner.useOwnerRecords(ownerRecords);
            for (Entry entry : stored) {
                if (entry.owners().isPresent()) {
                    ownerRecords.add(ReplyRecord.ofOwners(
                            planner.nextVersion(),
                            entry.text().hashCode(),
                            entry.owners().get()));
                }
                planner.accept(new ChangelogEntry(planner.nextVersion(), entry.text()));
            }
            if (!planner.unrecognized().isEmpty()) {
                throw new IllegalStateException("the model wrote invalid entries: " + planner.unrecognized());
            }
            planner.onConnectedSessions(listedSessions, wallSeconds());
            LostTail lost = switchover ? LostTail.NONE : LostTail.UNACKNOWLEDGED;
            boolean complete = evidence.contains(Evidence.CHANGELOG_COMPLETE);
            ChunkResolution chunks = ChunkResolution.NONE;
            if (proxied) {
                LostTail bound = complete ? lost : LostTail.UNBOUNDED;
                Set<String> lostHost = predecessor.lostHost();
                chunks = new ChunkCheck(this, stored)
                        .run(planner.checkChunkOperations(bound, lostHost), lostHost, complete);
                planner.resolved(chunks);
            }
            Map<Long, ReplyRecord> records =
                    names.map(SharedNames::recordsAtTakeover).orElse(Map.of());
            planner.useReplyRecords(complete ? records : Map.of());
            TakeoverEntries.Plan plan = planner.plan(planner.nextVersion(), wallSeconds(), lost);
            plan.inherited().writes().stream()
                    .filter(write -> write.owners().isPresent())
                    .forEach(_ -> count("locks with recorded owners"));
            plan.entries().stream()
                    .filter(entry -> !entry.text().contains("CHUNKADD")) // A thousand chunks that no file uses.
                    .forEach(entry -> stored.add(takeoverEntry(entry)));
            master = new Master(this, stored);
            ledger.masterStarted(master.metadata);
            names.ifPresent(shared -> shared.masterStarted(master.metadata));
            if (proxied) {
                leader = Optional.of(new Leader(
                        this, master, plan.inherited(), plan.mounts(), chunks, evidence, carriedOver, predecessor));
            } else {
                events.after(60 * SECOND, master.chunks::allowReplication);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        atTakeover.run();
        atTakeover = () -> {};
        mounts.forEach(Mount::masterStarted);
        chunkservers.forEach(Chunkserver::reconnect);
    }

    private static Entry takeoverEntry(ChangelogEntry entry) {
        String text = entry.text();
        String[] parts = text.split("[|(,)]", -1);
        return new Entry(text, 0, 0, state -> {
            switch (parts[1]) {
                case "UNLOCK" -> state.chunk(Long.parseLong(parts[2])).lockedUntil = -1;
                case "SETVERSION" -> state.chunk(Long.parseLong(parts[2])).version = Integer.parseInt(parts[3]);
                case "ROLLBACK" -> {
                    int inode = Integer.parseInt(parts[2]);
                    int index = Integer.parseInt(parts[3]);
                    if (state.chunkAt(inode, index) != Long.parseLong(parts[5])) {
                        throw new IllegalStateException("the file lacks the chunk of " + text);
                    }
                    state.place(inode, index, Long.parseLong(parts[4]));
                    state.chunk(Long.parseLong(parts[5])).lockedUntil = -1;
                }
                case "NEXTCHUNKID" -> state.nextChunkId = Long.parseLong(parts[2]);
                default -> {} // The model has no other state that takeover entries change.
            }
        });
    }

    /** Schedules the end of a fault. The workload continues until a while after the last one. */
    void during(long duration, Runnable end) {
        faultsInProgress++;
        events.after(duration, () -> {
            end.run();
            lastEventAt = events.now();
            if (--faultsInProgress == 0) {
                workloadEndsAt = events.now() + events.between(2 * SECOND, 5 * SECOND);
            }
        });
    }

    boolean hasWorkloadEnded() {
        return events.now() >= workloadEndsAt;
    }

    /** Returns whether no fault has started or ended recently. */
    boolean isCalm() {
        return events.now() - lastEventAt > 4 * SECOND;
    }

    private boolean hasEnded() {
        return hasWorkloadEnded()
                && leader.map(Leader::hasFinished).orElse(true)
                && applications.stream().allMatch(Application::isFinished);
    }

    private String describeUnfinished() {
        return Stream.of(
                        leader.stream().map(Leader::waitingFor),
                        applications.stream()
                                .filter(application -> !application.isFinished())
                                .map(Application::toString),
                        mounts.stream().flatMap(mount -> mount.unanswered().stream()))
                .flatMap(lines -> lines)
                .collect(Collectors.joining("; "));
    }

    boolean hasChunkserverFailed() {
        return chunkservers.stream().anyMatch(server -> server.failedAt >= 0);
    }

    boolean hasLostEntries() {
        return lostEntries;
    }

    Master master() {
        return master;
    }

    Optional<Leader> leader() {
        return leader;
    }

    boolean checks(Invariant invariant) {
        return checked.contains(invariant);
    }

    int newInode() {
        return ++lastInode;
    }

    long latency() {
        return events.between(MILLI / 20, settings.latency());
    }

    long wallSeconds() {
        // The files that are written in the first second are old at the takeover.
        return START_SECONDS + events.now() / SECOND + (events.now() < SECOND ? 0 : 60);
    }

    void count(String event) {
        counters.merge(event, 1L, Long::sum);
    }
}
