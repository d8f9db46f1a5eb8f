package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabException;
import org.mfsha.lab.system.Commands;

/**
 * Measures the overhead of synchronous replication in PostgreSQL as a reference, using the same hosts and CPUs of this
 * machine. Both modes have a standby; in synchronous mode a transaction waits until the standby has written it. Neither
 * mode waits for fsync, because MooseFS does not either.
 *
 * @param lab two candidates and a client, with no processes running
 * @param threads the numbers of concurrent clients to measure
 */
record PostgresTrial(Lab lab, List<Integer> threads) {
    static final String ASYNCHRONOUS = "postgresql";
    static final String SYNCHRONOUS = "postgresql-synchronous";

    private static final Path VERSIONS_DIRECTORY = Path.of("/usr/lib/postgresql");
    private static final String USER = "postgres";
    private static final int SCALE = 5;
    private static final int TURNS = 7;
    private static final Pattern RATE = Pattern.compile("tps = ([0-9.]+)");

    /** Runs the trial and returns the transactions per second for each replication mode and client count. */
    Map<String, List<Map<String, Object>>> run() throws IOException, InterruptedException {
        Host primary = lab.host(SystemUnderTest.FIRST_LEADER);
        Host standby = lab.host(lab.otherCandidate(SystemUnderTest.FIRST_LEADER));
        startPrimary(primary);
        startStandby(standby, primary);
        pgbench(primary, "local", "--initialize", "--quiet", "--scale=" + SCALE);
        Map<String, List<Map<String, Object>>> measured = new LinkedHashMap<>();
        for (int count : threads) {
            Map<String, List<Double>> rates = new LinkedHashMap<>();
            for (int turn = 0; turn < TURNS; turn++) {
                for (String commit :
                        turn % 2 == 0 ? List.of("local", "remote_write") : List.of("remote_write", "local")) {
                    String output = pgbench(
                            primary, commit, "--no-vacuum", "--builtin=simple-update", "--client=" + count, "--time=1");
                    rates.computeIfAbsent(commit.equals("local") ? ASYNCHRONOUS : SYNCHRONOUS, _ -> new ArrayList<>())
                            .add(parseRate(output));
                }
            }
            rates.forEach((mode, modeRates) -> measured.computeIfAbsent(mode, _ -> new ArrayList<>())
                    .add(OverheadTrial.loadResult(count, modeRates, Map.of(), Map.of())));
        }
        return measured;
    }

    /** Extracts the transactions per second from the output of pgbench. */
    static double parseRate(String output) throws IOException {
        Matcher matcher = RATE.matcher(output);
        if (!matcher.find()) {
            throw new IOException("could not find the transaction rate in the output of pgbench: " + output);
        }
        return Math.round(Double.parseDouble(matcher.group(1)));
    }

    private static void startPrimary(Host host) throws IOException, InterruptedException {
        Path data = dataDirectory(host);
        run(host, "initdb", "--pgdata=" + data, "--locale=C", "--encoding=UTF8", "--auth=trust", "--no-sync");
        Files.writeString(
                data.resolve("pg_hba.conf"), "host all all samenet trust\nhost replication all samenet trust\n");
        Files.writeString(
                data.resolve("postgresql.auto.conf"),
                "listen_addresses = '*'\nunix_socket_directories = ''\nfsync = off\nsynchronous_standby_names = '*'\n");
        start(host);
    }

    private static void startStandby(Host host, Host primary) throws IOException, InterruptedException {
        run(
                host,
                "pg_basebackup",
                "--host=" + primary.address(),
                "--pgdata=" + dataDirectory(host),
                "--write-recovery-conf",
                "--checkpoint=fast",
                "--no-sync");
        start(host);
    }

    private static void start(Host host) throws IOException, InterruptedException {
        run(
                host,
                "pg_ctl",
                "--pgdata=" + dataDirectory(host),
                "--log=" + dataDirectory(host).resolve("log"),
                "--wait",
                "start");
    }

    /** Returns the host's data directory. If necessary, creates it with access for the database user only. */
    private static Path dataDirectory(Host host) throws IOException, InterruptedException {
        Path data = host.var("postgresql");
        if (!Files.exists(data)) {
            Commands.run("install", "--directory", "--owner=" + USER, "--mode=0700", data.toString());
        }
        return data;
    }

    private String pgbench(Host primary, String commit, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("--host=" + primary.address()));
        command.addAll(List.of(arguments));
        return run(lab.host("client1"), commit, "pgbench", command);
    }

    private static void run(Host host, String program, String... arguments) throws IOException, InterruptedException {
        run(host, "on", program, Arrays.asList(arguments));
    }

    /**
     * Runs a PostgreSQL program as the database user. The primary and its clients share one CPU, and the standby uses
     * another.
     */
    private static String run(Host host, String commit, String program, List<String> arguments)
            throws IOException, InterruptedException {
        boolean isStandby = host.kind() == HostKind.CANDIDATE && !host.name().equals(SystemUnderTest.FIRST_LEADER);
        List<String> command = new ArrayList<>(List.of("taskset", "--cpu-list", OverheadTrial.cpuFor(!isStandby)));
        command.addAll(List.of("setpriv", "--reuid=" + USER, "--regid=" + USER, "--clear-groups"));
        command.addAll(List.of("env", "PGOPTIONS=-c synchronous_commit=" + commit));
        command.add(binDirectory().resolve(program).toString());
        command.addAll(arguments);
        return Commands.run(host.namespace().inside(command));
    }

    /** Returns the program directory of the newest installed PostgreSQL version. */
    private static Path binDirectory() throws IOException {
        try (Stream<Path> versions = Files.list(VERSIONS_DIRECTORY)) {
            return versions.max(Comparator.comparingInt(
                            version -> Integer.parseInt(version.getFileName().toString())))
                    .map(version -> version.resolve("bin"))
                    .orElseThrow(() ->
                            new LabException("could not find a PostgreSQL installation in " + VERSIONS_DIRECTORY));
        }
    }
}
