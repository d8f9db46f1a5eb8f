package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeoutException;

/**
 * Gives all roles to the candidates of a {@link Layout#PAIR} or a {@link Layout#TRIO}. The lab also needs the host
 * client1. Its mount survives the faults of the candidates, so that a test can observe them.
 *
 * @param copies the number of copies of each chunk, from 1 to the number of candidates
 * @param chunkserversPerHost 1 to 9
 * @param retiredChunkserver whether mfsmaster still lists an empty chunkserver whose host no longer exists
 * @param privateNetwork whether the agents have a second network, which MooseFS does not use
 * @param delayMillis the delay between m2 and all other hosts, in each direction; 0 or more
 * @param history the further states of an old site
 */
public record SmallSite(
        int copies,
        int chunkserversPerHost,
        boolean retiredChunkserver,
        boolean privateNetwork,
        int delayMillis,
        SiteHistory history) {
    private static final int MAX_CHUNKSERVERS_PER_HOST = 9;
    private static final List<Integer> RANDOM_DELAYS_MILLIS = List.of(0, 0, 1, 10);
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /** Describes a site with {@link SiteHistory#NONE}. */
    public SmallSite(
            int copies, int chunkserversPerHost, boolean retiredChunkserver, boolean privateNetwork, int delayMillis) {
        this(copies, chunkserversPerHost, retiredChunkserver, privateNetwork, delayMillis, SiteHistory.NONE);
    }

    /** Returns a copy with another history. */
    public SmallSite withHistory(SiteHistory newHistory) {
        return new SmallSite(copies, chunkserversPerHost, retiredChunkserver, privateNetwork, delayMillis, newHistory);
    }

    /**
     * Returns the site that a seed selects. With MooseFS 3, it has one chunkserver per host, because one power failure
     * could otherwise damage all copies of a new chunk (docs/reference/moosefs-defects.md).
     */
    public static SmallSite random(Layout layout, long seed) throws IOException, InterruptedException {
        var random = new SplittableRandom(seed);
        return new SmallSite(
                random.nextInt(2, layout.candidates() + 1),
                random.nextBoolean() || MooseFs.selected().version().major() < 4 ? 1 : 3,
                random.nextBoolean(),
                random.nextBoolean(),
                RANDOM_DELAYS_MILLIS.get(random.nextInt(RANDOM_DELAYS_MILLIS.size())),
                SiteHistory.random(random));
    }

    /**
     * Installs the chunkservers and the networks, and lets mounts create storage classes. Call this before anything
     * runs.
     *
     * @throws LabException if a value is out of its range, or the lab has no client
     */
    public void prepare(Lab lab) throws IOException, InterruptedException {
        List<Host> candidates = lab.hosts(HostKind.CANDIDATE);
        require(copies >= 1 && copies <= candidates.size(), "1 to " + candidates.size() + " copies");
        require(
                chunkserversPerHost >= 1 && chunkserversPerHost <= MAX_CHUNKSERVERS_PER_HOST,
                "1 to " + MAX_CHUNKSERVERS_PER_HOST + " chunkservers per host");
        require(delayMillis >= 0, "a delay of 0 or more");
        require(!lab.hosts(HostKind.CLIENT).isEmpty(), "a client");
        installChunkservers(lab, chunkserversPerHost);
        for (Host host : candidates) { // MooseFS's sample file has this option too (mfsexports.cfg, 4.57.5).
            Path exports = host.etc("mfsexports.cfg");
            Files.writeString(exports, Files.readString(exports).replace("alldirs,maproot", "alldirs,admin,maproot"));
        }
        if (privateNetwork && !lab.spec().bare()) {
            PrivateNodeNetwork.add(lab, host -> PrivateNodeNetwork.ipv4(host) + "+" + host.address());
        }
        if (delayMillis > 0) {
            for (Link link : lab.host("m2").links()) {
                link.delay(delayMillis, 0);
            }
        }
    }

    /** Installs only the chunkservers. Call this before anything runs. */
    public static void installChunkservers(Lab lab, int chunkserversPerHost) throws IOException, InterruptedException {
        for (Host host : lab.hosts(HostKind.CANDIDATE)) {
            for (int i = 0; i < chunkserversPerHost; i++) {
                lab.installChunkserver(host.name());
            }
            if (chunkserversPerHost > 1) { // Otherwise one host could have all copies of a chunk (mfsmaster.cfg(5)).
                Files.writeString(host.etc("mfsmaster.cfg"), "CHUNKS_UNIQUE_MODE = 1\n", StandardOpenOption.APPEND);
            }
        }
    }

    private void require(boolean condition, String expected) throws LabException {
        if (!condition) {
            throw new LabException("a small site needs " + expected + "; got: " + this);
        }
    }

    /**
     * Creates the history, retires the chunkserver, and sets the number of copies. Call this when the lab runs, but has
     * no files yet.
     */
    public void complete(Lab lab) throws IOException, InterruptedException, TimeoutException {
        lab.awaitChunkserverDisks(TIMEOUT);
        history.create(lab, copies);
        if (retiredChunkserver) {
            retireChunkserver(lab);
        }
        Host client = lab.host("client1");
        String storageClass = copies + (client.moosefs().version().major() >= 4 ? "CP" : "");
        new ClientTools(client)
                .run("mfssetsclass", storageClass, client.mountPoint().toString());
    }

    private static void retireChunkserver(Lab lab) throws IOException, InterruptedException, TimeoutException {
        LabSpec spec = lab.spec();
        HostKind kind = HostKind.CHUNKSERVER;
        var host = new Host(
                spec.name(),
                kind,
                "retired",
                kind.hostAddress(1),
                spec.directory().resolve("retired"));
        new HostFiles(spec).write(host);
        new LabNetwork(spec.name()).attachNew(host);
        new Daemons(spec).start(host);
        lab.awaitChunkserverDisks(lab.chunkservers().size() + 1, TIMEOUT);
        // SIGTERM would start MooseFS's temporary maintenance mode, which has long ended for a retired chunkserver.
        host.namespace().killAll();
        lab.awaitChunkserverDisks(TIMEOUT);
        host.namespace().delete();
        // The leader sends its list of connections once a second (ConnectionMonitor), and no status shows that list.
        // Until the next one arrives, a successor would wait for this chunkserver as for one that has just failed.
        Thread.sleep(Duration.ofSeconds(2));
    }

    @Override
    public String toString() {
        return "--copies " + copies + " --chunkservers-per-host " + chunkserversPerHost + " --delay " + delayMillis
                + (retiredChunkserver ? " --retired-chunkserver" : "") + (privateNetwork ? " --private-network" : "")
                + history.options();
    }
}
