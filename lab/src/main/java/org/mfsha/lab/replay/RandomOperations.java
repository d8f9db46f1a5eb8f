package org.mfsha.lab.replay;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Mounts;
import org.mfsha.lab.system.Signals;

/**
 * Performs random client operations on a few colliding names, from two mounts and as three users.
 *
 * <p>The seed determines every operation and argument, regardless of the results; only the timing differs between two
 * runs. Most operations may fail, and the caller checks that each kind has succeeded at least once. Must be used from a
 * single platform thread.
 */
final class RandomOperations {
    /** The extended attributes that are set, including the two ACLs. */
    static final List<String> XATTRS =
            List.of("user.a", "user.b,(%)", "trusted.c", "system.posix_acl_access", "system.posix_acl_default");

    private static final Logger LOG = System.getLogger(RandomOperations.class.getName());
    private static final List<Integer> USERS = List.of(0, 0, 1001, 1002);
    private static final List<String> DIRECTORIES = List.of("x", "y", "x/d", "y/d");

    /** The changelog must escape some of these characters. */
    private static final List<String> NAMES = List.of("a", "b", "c.tmp", "d", "e,(%): |\n#", "n".repeat(255));

    private static final List<String> CLASSES = List.of("one", "two", "three");
    private static final long CHUNK = 1L << 26;
    private static final int DESCRIPTORS = 16;

    /**
     * Each lock file gets locks of one kind, because mfsmaster's list of locks is garbled if it has both (matoclserv.c,
     * matoclserv_list_acquired_locks, 3.0.117 to 4.59.2).
     */
    static final List<String> LOCK_FILES = List.of("locks/flock0", "locks/flock1", "locks/posix0", "locks/posix1");

    private static final long SLOW_MILLIS = 3_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private interface Operation {
        void run() throws IOException, InterruptedException, TimeoutException;
    }

    private enum Locks {
        FLOCK(0),
        POSIX(1);

        /** Selects the lock files and descriptor slots of this kind. */
        private final int group;

        Locks(int group) {
            this.group = group;
        }
    }

    private record Kind(String name, int weight, Operation operation) {}

    /** Counts the attempts and successes of one kind of operation, and the total duration of the attempts. */
    record Count(long tried, long succeeded, long millis) {}

    private final Lab lab;
    private final boolean version4;
    private final SplittableRandom seeds;
    private final List<Kind> kinds = new ArrayList<>();
    private final Map<String, Count> counts = new TreeMap<>();
    private final OpenFiles openFiles = new OpenFiles(DESCRIPTORS);
    private final Path trash;
    private final List<Integer> users;
    private SplittableRandom random;
    private Host client;
    private int user;

    /** The exports must allow administration, and a mount of the meta file system. */
    RandomOperations(Lab lab, long seed) throws IOException, InterruptedException, TimeoutException {
        this.lab = lab;
        this.seeds = new SplittableRandom(seed);
        this.random = seeds.split();
        // In a private directory, other users could neither reach the mounts nor load this program's classes.
        this.users = lab.spec().isWorldAccessible() ? USERS : List.of(0);
        if (users.size() == 1) {
            LOG.log(
                    Level.WARNING,
                    "all operations run as root, because other users cannot access {0}",
                    lab.spec().home());
        }
        for (String name : List.of("client2", "client1")) {
            client = lab.host(name);
            Mounts.detach(client.mountPoint());
            // By default a write that the master refuses, for example to an immutable file, is retried for minutes.
            mount(client.mountPoint(), "-o", "mfsioretries=2");
        }
        this.version4 = client.moosefs().version().major() >= 4;
        for (String directory : List.of("x", "y", "locks")) {
            Posix.chmod(Files.createDirectory(client.mountPoint().resolve(directory)), 0777);
        }
        for (String file : LOCK_FILES) {
            Posix.chmod(Files.createFile(client.mountPoint().resolve(file)), 0666);
        }
        Path meta = Files.createDirectory(client.directory().resolve("meta"));
        mount(meta, "-m", "-o", "mfsflattrash");
        this.trash = meta.resolve("trash");
        addNamespaceOperations();
        addFileOperations();
        addToolOperations();
    }

    private void add(String name, int weight, Operation operation) {
        kinds.add(new Kind(name, weight, operation));
        counts.put(name, new Count(0, 0, 0));
    }

    private void addNamespaceOperations() {
        add("mkdir", 20, () -> Files.createDirectory(random.nextBoolean() ? directory() : path()));
        add("remove", 50, () -> Files.delete(path()));
        add("rename", 30, () -> {
            Path source = path();
            Files.move(source, path(), StandardCopyOption.ATOMIC_MOVE);
        });
        add("link", 20, () -> {
            Path link = path();
            Files.createLink(link, path());
        });
        add("symlink", 5, () -> Files.createSymbolicLink(path(), Path.of("missing", pick(NAMES))));
        // A socket, and a character device that no driver has.
        add("mknod", 5, () -> Posix.mknod(path(), pick(List.of(0140000, 0020000, 0100000)) | 0666, 0));
        add("chmod", 20, () -> Posix.chmod(object(), pick(List.of(0777, 0777, 02777, 01777, 04755, 0640))));
        add("chown", 10, () -> Posix.chown(path(), pick(USERS), pick(USERS)));
        add("utime", 10, () -> Files.setLastModifiedTime(path(), FileTime.fromMillis(random.nextLong(1L << 41))));
        add("readdir", 5, () -> {
            try (Stream<Path> entries = Files.list(directory())) {
                var _ = entries.count();
            }
        });
        add("setxattr", 20, () -> {
            byte[] value = new byte[pick(List.of(0, 1, 300, 65_536))];
            random.nextBytes(value);
            Posix.setXattr(object(), pick(XATTRS.subList(0, 3)), value, random.nextInt(3));
        });
        add("setacl", 15, () -> Posix.setXattr(object(), pick(XATTRS.subList(3, 5)), acl(), 0));
        add("removexattr", 20, () -> Posix.removeXattr(object(), pick(XATTRS)));
        add("undelete", 4, () -> Files.move(trashed(), trash.resolve("undel/x"), StandardCopyOption.ATOMIC_MOVE));
        add("purge", 8, () -> Files.delete(trashed()));
        add("set-trash-path", 3, () -> Files.writeString(trashed(), pick(DIRECTORIES) + "/" + pick(NAMES) + "\n"));
    }

    private void addFileOperations() {
        add("create", 60, () -> {
            int flags = pick(List.of(0, Posix.O_EXCL, Posix.O_TRUNC, Posix.O_APPEND));
            openFiles.reopen(random.nextInt(DESCRIPTORS / 2), path(), Posix.O_CREAT | flags);
        });
        add("open-lock-file", 25, () -> {
            Locks kind = pick(List.of(Locks.values()));
            openFiles.reopen(lockSlot(kind), lockFile(kind), 0);
        });
        add("close", 10, () -> openFiles.close(random.nextInt(DESCRIPTORS)));
        add("write", 12, () -> {
            int descriptor = openFiles.get(random.nextInt(DESCRIPTORS / 2));
            Posix.write(descriptor, 1 + random.nextInt(9_000), offset());
            if (random.nextBoolean()) {
                Posix.fsync(descriptor);
            }
        });
        add("read", 3, () -> {
            try (var in = Files.newInputStream(path())) {
                var _ = in.readNBytes(100);
            }
        });
        add("ftruncate", 6, () -> Posix.truncate(openFiles.get(random.nextInt(DESCRIPTORS / 2)), offset()));
        add("truncate", 6, () -> Posix.truncate(path(), offset()));
        add("flock", 90, () -> Posix.flock(descriptor(Locks.FLOCK), Posix.LOCK_NB | flockType()));
        add("fcntl", 60, () -> Posix.lockRange(descriptor(Locks.POSIX), random.nextInt(3), range(), range(), false));
        add("flock-wait", 6, () -> {
            int first = flockType();
            int second = flockType();
            openFiles.waitForLock(lockFile(Locks.FLOCK), descriptor -> {
                Posix.flock(descriptor, first);
                Posix.flock(descriptor, second);
            });
        });
        add("fcntl-wait", 6, () -> {
            int type = random.nextInt(2);
            long start = range();
            long length = range();
            openFiles.waitForLock(
                    lockFile(Locks.POSIX), descriptor -> Posix.lockRange(descriptor, type, start, length, true));
        });
        add(
                "flock-interrupted",
                1,
                () -> Commands.tryRun(List.of(
                        "flock",
                        pick(List.of("-s", "-x")),
                        "-w",
                        "0.02",
                        lockFile(Locks.FLOCK).toString(),
                        "true")));
        add("session", 2, this::shortSession);
    }

    private void addToolOperations() {
        add("snapshot", 10, () -> tool("mfsmakesnapshot", pick(List.of("-o", "-op", "-oc", "-p")), path(), path()));
        add("rmsnapshot", 5, () -> tool("mfsrmsnapshot", pick(List.of("-f", "--")), path()));
        add("appendchunks", 4, () -> tool("mfsappendchunks", path(), path()));
        add(
                "trashtime",
                6,
                () -> tool("mfssettrashtime", recursive(), pick(List.of("0", "3600", "7200+", "3600-")), object()));
        add("seteattr", 4, () -> tool("mfsseteattr", recursive(), "-f", eattr(), path()));
        add("deleattr", 12, () -> tool("mfsdeleattr", "-r", "-f", eattr(), directory()));
        add(
                "inode-quota",
                2,
                () -> tool("mfssetquota", pick(List.of("-i", "-I")), 10 + random.nextInt(30), directory()));
        // Never exceeded: mfsmaster would refuse the end of a write and leave the chunk locked for 120 s (fs_writeend).
        add(
                "size-quota",
                2,
                () -> tool("mfssetquota", pick(List.of("-l", "-L", "-s", "-S", "-r", "-R")), 1L << 50, directory()));
        add("delquota", 4, () -> tool("mfsdelquota", pick(List.of("-a", "-A")), directory()));
        add("setsclass", 8, () -> tool("mfssetsclass", recursive(), pick(CLASSES), object()));
        add("exchange-sclass", 2, () -> tool("mfsxchgsclass", recursive(), pick(CLASSES), pick(CLASSES), object()));
        add("archive", 3, () -> tool(pick(List.of("mfssetarchive", "mfsclrarchive")), object()));
        add("repair", 2, () -> tool("mfsfilerepair", path()));
        add("create-sclass", 4, () -> manageClass("create", "-K", "2", pick(CLASSES)));
        add("modify-sclass", 2, () -> manageClass("modify", "-m", pick(List.of("l", "s", "d")), pick(CLASSES)));
        add("delete-sclass", 2, () -> manageClass("delete", pick(CLASSES)));
        add("rename-sclass", 2, () -> {
            String name = pick(CLASSES);
            manageClass("rename", name, "renamed");
            manageClass("rename", "renamed", name);
        });
        if (version4) {
            // Patterns for a user or group do not replay; see docs/reference/moosefs-defects.md.
            add(
                    "create-pattern",
                    2,
                    () -> tool(
                            "mfscreatepattern",
                            "-M",
                            client.mountPoint(),
                            "-n",
                            "*.tmp",
                            "-t",
                            "2h",
                            "-f",
                            "+nodatacache"));
            add("delete-pattern", 2, () -> tool("mfsdeletepattern", "-M", client.mountPoint(), "-n", "*.tmp"));
        }
    }

    /** Performs the next operation. */
    void next() throws IOException, InterruptedException, TimeoutException {
        random = seeds.split(); // An operation that fails half-way must not shift the later ones.
        client = lab.host(pick(List.of("client1", "client2")));
        user = pick(users);
        int position = random.nextInt(kinds.stream().mapToInt(Kind::weight).sum());
        for (Kind kind : kinds) {
            position -= kind.weight();
            if (position < 0) {
                perform(kind);
                return;
            }
        }
    }

    private void perform(Kind kind) throws InterruptedException, TimeoutException {
        boolean succeeded = false;
        long start = System.nanoTime();
        Posix.actAs(user);
        try {
            kind.operation().run();
            succeeded = true;
        } catch (IOException | UncheckedIOException refused) { // A directory stream throws the latter.
            LOG.log(Level.DEBUG, "{0}: {1}", kind.name(), refused);
        } finally {
            Posix.actAs(0);
        }
        long millis = (System.nanoTime() - start) / 1_000_000;
        if (millis > SLOW_MILLIS) {
            LOG.log(Level.INFO, "{0} on {1} took {2} ms", kind.name(), client.name(), millis);
        }
        counts.merge(
                kind.name(),
                new Count(1, succeeded ? 1 : 0, millis),
                (sum, one) -> new Count(
                        sum.tried() + one.tried(), sum.succeeded() + one.succeeded(), sum.millis() + one.millis()));
    }

    /** Returns the counts for each kind of operation, by name. */
    Map<String, Count> counts() {
        return new TreeMap<>(counts);
    }

    /**
     * Closes the descriptors used for writing, and waits until the mounts are idle. Locks on the lock files are kept.
     */
    void quiesce() throws InterruptedException {
        openFiles.closeFirst(DESCRIPTORS / 2);
        // A mount sends the timestamp of a write in each of the next two seconds, and does not signal when it has
        // finished (mastercomm.c, fs_send_amtime_inodes, 3.0.117).
        Thread.sleep(Duration.ofMillis(2_500));
    }

    /** Closes all descriptors. This releases all locks, so the waiting threads exit too. */
    void finish() {
        openFiles.closeFirst(DESCRIPTORS);
    }

    private <T> T pick(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    private Path directory() {
        return client.mountPoint().resolve(pick(DIRECTORIES));
    }

    private Path path() {
        return directory().resolve(pick(NAMES));
    }

    private Path object() {
        return random.nextInt(4) == 0 ? directory() : path();
    }

    private String lockFileName(Locks kind) {
        return LOCK_FILES.get(2 * kind.group + random.nextInt(2));
    }

    private Path lockFile(Locks kind) {
        return client.mountPoint().resolve(lockFileName(kind));
    }

    /** The first half of the slots is for ordinary files, and a quarter is for the lock files of each kind. */
    private int lockSlot(Locks kind) {
        return DESCRIPTORS / 2 + kind.group * DESCRIPTORS / 4 + random.nextInt(DESCRIPTORS / 4);
    }

    private Path trashed() throws IOException {
        Posix.actAs(0);
        try (Stream<Path> entries = Files.list(trash)) {
            List<Path> files =
                    entries.filter(entry -> !entry.endsWith("undel")).sorted().toList();
            return files.isEmpty() ? trash.resolve("none") : pick(files);
        }
    }

    private int descriptor(Locks kind) {
        return openFiles.get(random.nextInt(4) == 0 ? random.nextInt(DESCRIPTORS / 2) : lockSlot(kind));
    }

    private long offset() {
        return pick(List.of(0L, 0L, 100L, CHUNK - 10, CHUNK, 2 * CHUNK + 5));
    }

    private long range() {
        return 10L * random.nextInt(5);
    }

    private int flockType() {
        return pick(List.of(Posix.LOCK_SH, Posix.LOCK_SH, Posix.LOCK_EX, Posix.LOCK_UN));
    }

    private String recursive() {
        return pick(List.of("-r", "-n"));
    }

    private String eattr() {
        List<String> all = List.of("noowner", "noattrcache", "nodatacache", "undeletable", "appendonly", "immutable");
        return pick(all);
    }

    /**
     * Returns an ACL with one named user in the kernel's format (posix_acl_xattr.h): version, then tag, permissions and
     * id of each entry.
     */
    private byte[] acl() {
        ByteBuffer acl =
                ByteBuffer.allocate(4 + 5 * 8).order(ByteOrder.LITTLE_ENDIAN).putInt(2);
        for (int tag : new int[] {0x01, 0x02, 0x04, 0x10, 0x20}) {
            acl.putShort((short) tag)
                    .putShort(pick(List.of(7, 7, 5)).shortValue())
                    .putInt(tag == 0x02 ? pick(USERS) : -1);
        }
        return acl.array();
    }

    /** Creates a mount, acquires a lock through it, and then unmounts it or kills its mfsmount. */
    private void shortSession() throws IOException, InterruptedException, TimeoutException {
        Posix.actAs(0);
        boolean killed = random.nextInt(8) == 0;
        Path directory = Files.createTempDirectory(client.directory(), "mnt");
        long pid = mount(directory);
        Locks kind = pick(List.of(Locks.values()));
        int descriptor = Posix.open(directory.resolve(lockFileName(kind)), Posix.O_RDWR, 0);
        try {
            if (kind == Locks.POSIX) {
                Posix.lockRange(descriptor, random.nextInt(2), range(), 10, false);
            } else {
                Posix.flock(descriptor, Posix.LOCK_SH | Posix.LOCK_NB);
            }
        } finally {
            if (killed) {
                Signals.KILL.send(List.of(pid));
                Mounts.abort(directory);
            }
            try {
                Posix.close(descriptor);
            } finally {
                Mounts.detach(directory);
                Files.delete(directory);
            }
        }
    }

    private long mount(Path directory, String... options) throws IOException, InterruptedException, TimeoutException {
        List<String> command = new ArrayList<>(List.of(
                client.moosefs().program("mfsmount").toString(), directory.toString(), "-f", "-H", Lab.VIRTUAL_IP));
        command.addAll(List.of(options));
        long pid = Commands.start(
                client.namespace().inside(command), client.logDirectory().resolve("mfsmount.log"));
        Await.until("a mount on " + directory, TIMEOUT, () -> Mounts.isMountPoint(directory));
        return pid;
    }

    private void manageClass(String action, String... arguments) throws IOException, InterruptedException {
        List<Object> all =
                new ArrayList<>(version4 ? List.of("-M", client.mountPoint()) : List.of(client.mountPoint(), action));
        all.addAll(List.of(arguments));
        user = 0;
        tool(version4 ? "mfs" + action + "sclass" : "mfsscadmin", all.toArray());
    }

    /**
     * Runs a MooseFS tool in the client's namespace, because the tools connect to the mount through the loopback
     * interface.
     */
    private void tool(String name, Object... arguments) throws IOException, InterruptedException {
        Posix.actAs(0);
        List<String> command = new ArrayList<>(List.of(
                "setpriv",
                "--reuid=" + user,
                "--regid=" + user,
                "--clear-groups",
                client.moosefs().program(name).toString()));
        Stream.of(arguments).map(Object::toString).forEach(command::add);
        Commands.run(client.namespace().inside(command));
    }
}
