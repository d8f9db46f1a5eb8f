package org.mfsha.lab.safeoperations;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Host;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.AbsentAppender;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.fixture.SystemLog;
import org.mfsha.lab.system.Await;

/**
 * Tests what users other than root, and the readers of a support bundle, can learn. Files with a marker in their names
 * go through faults. The test then searches all output for the marker, whichever component has written it.
 */
@Tag("long")
@Timeout(400)
class ConfidentialityLabTest extends SharedClusterTests {
    private static final String MARKER = "zzPRIVATEzz";
    private static final List<String> NODES = List.of("m1", "m2", "w1");

    @AutoClose
    private SystemLog systemLog;

    private final Map<String, String> published = new TreeMap<>();

    @Override
    protected Cluster startCluster() throws Exception {
        LabSpec spec = Cluster.spec();
        systemLog = new SystemLog(directory);
        return Cluster.start(spec.withAgentProgram(systemLog.wrap(spec.agentProgram())), Cluster::setAsynchronous);
    }

    @Test
    void onlyRootLearnsFileNamesAndPasswords() throws Exception {
        Files.createDirectory(cluster.lab().mount("client1").resolve(MARKER));
        misspellPassword();
        makeStandbyRejectAnEntry();
        collect("a rejected entry");
        String path = overtakeAnAppend();
        collect("an overtaken append");
        resetSharedCluster();
        loseAChange();
        collect("a lost change");

        published.put("the system log", systemLog.text());
        assertThat(systemLog.text()).contains("mfsexports: unknown option", "operation (");
        assertThat(published.entrySet().stream()
                        .flatMap(source -> source.getValue()
                                .lines()
                                .filter(line -> line.contains(MARKER))
                                .map(line -> source.getKey() + ": " + line)))
                .isEmpty();
        String lookUp = "grep 'appends to' \"$1\" | \"$0\" paths -c \"$2\"";
        Host host = cluster.lab().host(leader); // It has served during the append.
        assertThat(cluster.on(
                                leader,
                                "sh",
                                "-c",
                                lookUp,
                                cluster.lab().spec().agentProgram().toString(),
                                host.logDirectory().resolve("agent.log").toString(),
                                host.etc("mfsha.cfg").toString())
                        .output())
                .containsPattern("appends to inode \\d+ \\(/" + path + "\\) continued");
        assertThat(cluster.mfsha(leader, "paths", "1").output()).isEqualToIgnoringWhitespace("inode 1 (/)");
    }

    @Test
    void statusPortAcceptsConnectionsOnlyAtLoopbackAndTheClustersAddresses() throws Exception {
        String other = "203.0.113.9";
        for (String node : NODES) {
            assertThat(cluster.on(node, "ip", "address", "add", other + "/32", "dev", "lo")
                            .exit())
                    .isZero();
            for (String address : List.of("127.0.0.1", "127.0.1.1", address(node))) {
                assertThat(get(node, address, "/healthz")).as(address).doesNotContain("curl:");
            }
            assertThat(get(node, other, "/healthz")).contains("curl: (7)");
            cluster.on(node, "ip", "address", "del", other + "/32", "dev", "lo");
        }
        // Each candidate gets the virtual IP for the first time, and again.
        for (String next : List.of(standby, leader, standby)) {
            cluster.awaitHot(next);
            cluster.lab().switchover(Optional.of(next));
            assertThat(get("client1", Cluster.VIRTUAL_IP, "/healthz")).doesNotContain("curl:");
            assertThat(get("client1", Cluster.VIRTUAL_IP, "/status")).containsPattern("\"node\" ?: ?\"" + next);
            assertThat(cluster.leader().problems())
                    .noneMatch(problem -> problem.id().equals("http-unavailable"));
        }
    }

    private void misspellPassword() throws Exception {
        Path exports = cluster.lab().host(leader).etc("mfsexports.cfg");
        String original = Files.readString(exports);
        Files.writeString(exports, "10.9.9.9 / ro,pasword=" + MARKER + "\n", StandardOpenOption.APPEND);
        assertThat(cluster.mfsha(leader, "apply", "--dry-run").output()).contains("unknown option");
        Files.writeString(exports, original);
    }

    /** Changes the parent in the standby's copy of an entry, so that its mfsmaster quotes that entry. */
    private void makeStandbyRejectAnEntry() throws Exception {
        cluster.expectIncident("mfsmaster exited (code");
        Path changelog;
        try (Stream<Path> replicas =
                Files.list(cluster.lab().host(standby).var("mfsha").resolve("replicas"))) {
            changelog = replicas.max(Comparator.naturalOrder()).orElseThrow().resolve("changelog.0.mfs");
        }
        String entry = "|CREATE(1," + MARKER;
        Await.until(
                "the entry on the standby",
                Cluster.TIMEOUT,
                () -> Files.readString(changelog, ISO_8859_1).contains(entry));
        cluster.stopAgent(standby);
        Files.writeString(
                changelog, Files.readString(changelog, ISO_8859_1).replace(entry, "|CREATE(9," + MARKER), ISO_8859_1);
        cluster.lab().start(standby);
        cluster.awaitLog(standby, "cannot replay changelog entry");
        collect("a failed replay");
        cluster.awaitHot(standby);
    }

    private String overtakeAnAppend() throws Exception {
        String path = MARKER + "/" + MARKER + ".log";
        cluster.awaitStatus(leader, "the end of the recovery", status -> !status.recovering());
        AbsentAppender.appendAcross(cluster, path, () -> {
            cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
            return cluster.awaitLeaderAbove(epoch);
        });
        cluster.awaitProblem("w1", "appends-at-risk");
        cluster.awaitLog(cluster.leader().node(), "continued without waiting for the mount");
        return path;
    }

    private void loseAChange() throws Exception {
        cluster.filterFirst(leader, "output", "oifname != \"lo\" tcp sport 9419 drop");
        cluster.filterFirst(leader, "output", "oifname != \"lo\" tcp sport 9430 drop");
        Files.createDirectory(cluster.lab().mount("client2").resolve(MARKER + "-lost"));
        cluster.lab().powerOff(leader);
        String lostIn = Long.toString(cluster.awaitLeaderAbove(epoch).epoch());
        cluster.lab().powerOn(leader);
        Await.until(
                "the lost change in the command for root",
                Cluster.TIMEOUT,
                () -> cluster.mfsha(leader, "history", "--lost", lostIn)
                        .output()
                        .contains(MARKER + "-lost"));
    }

    /** Collects the logs, the HTTP responses, the support bundles, and the files that all users can read. */
    private void collect(String fault) throws Exception {
        for (String node : NODES) {
            Host host = cluster.lab().host(node);
            String origin = node + " after " + fault;
            published.put("the log of " + node, cluster.log(node));
            for (String page : List.of("/status", "/history", "/overview", "/metrics", "/redundant", "/readyz")) {
                String response = get(node, "127.0.0.1", page);
                assertThat(response).doesNotContain("curl:");
                published.put(page + " of " + origin, response);
            }
            for (Path file : publicFiles(host.var("mfsha"))) {
                published.put(file + " on " + origin, Files.readString(file, ISO_8859_1));
            }
        }
        for (String node : cluster.candidates()) {
            Path bundle = directory.resolve("bundle of " + node + " after " + fault);
            Path log = cluster.lab().host(node).logDirectory().resolve("agent.log");
            cluster.mfsha(node, "support-bundle", "--log", log.toString(), bundle.toString());
            published.put(bundle.getFileName().toString(), Files.readString(bundle));
        }
    }

    private static List<Path> publicFiles(Path path) throws IOException {
        Set<PosixFilePermission> mode = Files.getPosixFilePermissions(path, LinkOption.NOFOLLOW_LINKS);
        List<Path> files = new ArrayList<>();
        if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS) && mode.contains(PosixFilePermission.OTHERS_EXECUTE)) {
            try (Stream<Path> children = Files.list(path)) {
                for (Path child : children.toList()) {
                    files.addAll(publicFiles(child));
                }
            }
        } else if (Files.isRegularFile(path) && mode.contains(PosixFilePermission.OTHERS_READ)) {
            files.add(path);
        }
        return files;
    }

    private String address(String node) throws IOException {
        return cluster.lab().host(node).address();
    }

    private String get(String host, String address, String page) throws Exception {
        return cluster.on(
                        host, "curl", "-sS", "--noproxy", "*", "--max-time", "20", "http://" + address + ":9431" + page)
                .output();
    }
}
