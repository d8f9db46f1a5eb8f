package org.mfsha.moosefs.undelete;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogReader;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.testing.OfflineRestore;
import org.mfsha.moosefs.testing.RealMaster;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.RootSession;
import org.mfsha.moosefs.wire.Route;

/** A real mfsmaster with a mount, whose own changelog is the history. It has no chunkserver. */
final class UndeleteFixture implements AutoCloseable {
    static final Undelete.Listener SILENT = (_, _, _) -> {};
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String FUNCTIONS =
            """
            create_tree() { python3 PROGRAM create "$@"; }
            describe() { python3 PROGRAM describe "$@"; }
            """.replace("PROGRAM", System.getProperty("mfsha.root") + "/moosefs/src/test/python/random_tree.py");

    final RealMaster master;
    private final Path home;
    private final Path checkpoint;

    UndeleteFixture(Path home) throws IOException, InterruptedException {
        this.home = home;
        master = RealMaster.startFresh(home, "", "* / rw,alldirs,admin,maproot=0:0\n* . rw\n");
        master.stop();
        checkpoint = Files.copy(master.data().resolve("metadata.mfs"), home.resolve("checkpoint"));
        master.start();
    }

    /** Runs a script in a new mount, which has nothing cached, and returns its output. */
    String shell(String script) throws IOException, InterruptedException {
        Path mount = master.mount();
        try {
            Process shell = new ProcessBuilder("timeout", "120", "bash", "-ec", FUNCTIONS + script)
                    .directory(mount.toFile())
                    .redirectErrorStream(true)
                    .start();
            String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
            assertThat(shell.waitFor()).as("%s: %s", script, output).isZero();
            return output;
        } finally {
            master.unmount(mount);
        }
    }

    List<String> lines(String script) throws IOException, InterruptedException {
        return shell(script).lines().toList();
    }

    long version() throws IOException {
        try (MasterProbe probe = MasterProbe.connect(master.clients(), TIMEOUT)) {
            return probe.info().metaVersion();
        }
    }

    MooseVersion release() throws IOException {
        try (MasterProbe probe = MasterProbe.connect(master.clients(), TIMEOUT)) {
            return probe.version();
        }
    }

    RootSession session(InetSocketAddress address) throws IOException {
        return RootSession.open(Route.to(address), release(), "test", Optional.empty(), TIMEOUT);
    }

    static Undelete.Request request(String path, String destination, Optional<Long> version) {
        return new Undelete.Request(TreePath.parse(path), TreePath.parse(destination), version, 100 << 20);
    }

    Undelete plan(Undelete.Request request) throws IOException, InterruptedException {
        try (RootSession session = session(master.clients());
                var keepAlive = Executors.newSingleThreadScheduledExecutor()) {
            var _ = keepAlive.scheduleAtFixedRate(() -> keepAlive(session), 1, 1, TimeUnit.SECONDS);
            return Undelete.plan(session, history(), request, SILENT);
        }
    }

    /** mfsmaster closes a session that is silent while the earlier metadata is restored. */
    private static void keepAlive(RootSession session) {
        try {
            session.keepAlive();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Undelete plan(String path) throws IOException, InterruptedException {
        return plan(request(path, path, Optional.empty()));
    }

    /** Executes a plan, and returns the outcome and the path of each entry that was not restored. */
    List<String> execute(Undelete plan) throws IOException {
        try (RootSession session = session(master.clients())) {
            plan.execute(session, SILENT);
        }
        return plan.items()
                .filter(item -> !item.outcome().isRestored())
                .map(item -> item.outcome() + " " + item.path()
                        + item.detail().map(text -> ": " + text).orElse(""))
                .toList();
    }

    List<String> undelete(String path) throws IOException, InterruptedException {
        return execute(plan(path));
    }

    History history() throws IOException {
        long first = MetadataFile.open(checkpoint).version();
        long end = version();
        return new History() {
            @Override
            public long first() {
                return first;
            }

            @Override
            public long end() {
                return end;
            }

            @Override
            public void read(long from, long until, Visitor visitor) throws IOException {
                for (int age = 3; age >= 0; age--) { // mfsmaster starts a new file on the hour.
                    Path file = master.data().resolve("changelog." + age + ".mfs");
                    if (Files.exists(file)) {
                        readFile(file, from, until, visitor);
                    }
                }
            }

            @Override
            public MetadataFile metadataAt(long version) throws IOException, InterruptedException {
                Path directory = Files.createTempDirectory(home, "restore");
                Files.copy(checkpoint, directory.resolve("metadata.mfs.back"));
                try (var out = Files.newOutputStream(directory.resolve("changelog.0.mfs"))) {
                    read(first, version, entry -> out.write(entry.bytes()));
                }
                return OfflineRestore.run(directory);
            }
        };
    }

    private static void readFile(Path file, long from, long until, History.Visitor visitor) throws IOException {
        try (ChangelogReader reader = ChangelogReader.open(file)) {
            for (Optional<ChangelogEntry> entry = reader.next(); entry.isPresent(); entry = reader.next()) {
                if (entry.get().version() >= from && entry.get().version() < until) {
                    visitor.visit(entry.get());
                }
            }
        }
    }

    @Override
    public void close() throws IOException {
        master.close();
    }
}
