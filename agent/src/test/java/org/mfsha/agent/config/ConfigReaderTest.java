package org.mfsha.agent.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.moosefs.config.MasterPorts;

final class ConfigReaderTest {
    private static final String GOOD = """
            NODE_NAME = m1
            CANDIDATES = m1@10.77.0.11, m2@10.77.0.12
            WITNESSES = w1@10.77.0.21
            SHARED_ADDRESS = 10.77.0.100/24
            """;

    @TempDir
    private Path directory;

    private final FakeHost host = new FakeHost();

    private Config read(String text) throws IOException, ConfigException {
        return new ConfigReader(host).read(write(text));
    }

    private Path write(String text) throws IOException {
        return Files.writeString(directory.resolve("mfsha.cfg"), text);
    }

    private List<String> problems(String text) throws IOException {
        try {
            Config config = read(text);
            throw new AssertionError("no problem found in " + config);
        } catch (ConfigException e) {
            return e.problems().stream()
                    .map(problem -> problem.line() + ": " + problem.what() + "; " + problem.fix())
                    .toList();
        }
    }

    @Test
    void theDefaultsAreTheseAndNoOthers() throws Exception {
        Config config = read(GOOD);
        assertThat(config.timing()).isEqualTo(new TimingConfig(500, 100, 500, 50));
        assertThat(config.master())
                .isEqualTo(new MasterConfig(
                        Path.of("/usr/sbin/mfsmaster"),
                        Path.of("/etc/mfs/mfsmaster.cfg"),
                        MasterPorts.USUAL,
                        Path.of("/var/lib/mfs"),
                        3000,
                        5000,
                        6000,
                        24,
                        24,
                        60,
                        30,
                        SynchronousStandbys.Mode.OFF));
        assertThat(config.local())
                .isEqualTo(new LocalConfig(
                        Path.of("/etc/mfs/mfsha.key"),
                        Path.of("/var/lib/mfsha"),
                        Path.of("/var/lib/mfsha/control.sock"),
                        Path.of("/usr/lib/mfsha/mfsha-guard"),
                        System.Logger.Level.INFO));
        assertThat(config.archive()).isEqualTo(new ArchiveConfig(30, 20L << 30, 24, 60));
        assertThat(config.hooks()).isEqualTo(new HooksConfig(Path.of("/etc/mfs/mfsha.d"), 20));
        assertThat(config.cluster().agentPort()).isEqualTo(9430);
        assertThat(config.http()).isEqualTo(new HttpConfig(Inet4Address.ofLiteral("0.0.0.0"), 9431));
        assertThat(config.cluster().election()).isEqualTo(ElectionMode.MAJORITY);
    }

    @Test
    void whatCanChangeWhileAnAgentRunsIsReadAgain() throws Exception {
        Config running = read(GOOD);
        write(GOOD + "VERIFY_HOURS = 6\nHOOK_LIMIT_SECONDS = 90\nMASTER_HANG_MILLIS = 3000\n");
        Config changed = new ConfigReader(host).readAgain(running);

        assertThat(changed.master().verifyHours()).isEqualTo(6);
        assertThat(ConfigReader.changes(running, changed))
                .containsExactly("VERIFY_HOURS = 6", "HOOK_LIMIT_SECONDS = 90");
    }

    /** An agent writes them in its own way when they change. */
    @Test
    void theSameNodesWrittenOtherwiseAreNoChange() throws Exception {
        Config running = read(GOOD);
        write(GOOD.replace(", ", ","));

        Config changed = new ConfigReader(host).readAgain(running);

        assertThat(changed.source().values()).isNotEqualTo(running.source().values());
        assertThat(ConfigReader.changes(running, changed)).isEmpty();
    }

    @Test
    void whatARestartWouldStumbleOverIsToldWhileTheAgentRuns() throws Exception {
        Config running = read(GOOD);
        write(GOOD + "LEASE_MILLIS = soon\n");

        assertThat(new ConfigReader(host).lookAgain(running))
                .singleElement()
                .matches(problem -> problem.what().contains("LEASE_MILLIS = soon is not a number"));
    }

    @Test
    void whatOnlyARestartCanChangeIsRefusedAllAtOnceWithItsLines() throws Exception {
        Config running = read(GOOD);
        write(GOOD.replace("/24", "/25") + "VERIFY_HOURS = 6\nLEASE_MILLIS = 600\nDETECTION_MILLIS = 600\n");

        assertThatThrownBy(() -> new ConfigReader(host).readAgain(running))
                .isInstanceOfSatisfying(
                        ConfigException.class,
                        e -> assertThat(e.problems()).extracting(Problem::line).containsExactlyInAnyOrder(4, 6, 7))
                .hasMessageContaining("LEASE_MILLIS has changed, and cannot while the agent runs; restart");
    }

    @Test
    void thePortsOfMfsmasterAreReadFromItsOwnFileAndStayUntilARestart() throws Exception {
        Path cfg = Files.writeString(directory.resolve("mfsmaster.cfg"), "MATOCL_LISTEN_PORT = 19421\n");
        String text = GOOD + "MASTER_CFG = " + cfg + "\n";
        Config running = read(text);
        assertThat(running.master().ports()).isEqualTo(new MasterPorts(9419, 9420, 19_421));
        assertThat(new ConfigReader(host).readAgain(running).master().ports())
                .isEqualTo(running.master().ports());

        Files.writeString(cfg, "MATOCL_LISTEN_PORT = 9421\n");
        assertThatThrownBy(() -> new ConfigReader(host).readAgain(running))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("the ports in " + cfg + " have changed, and cannot while the agent runs");

        Files.writeString(cfg, "MATOCL_LISTEN_PORT = mfscl\n");
        assertThat(problems(text)).singleElement().asString().contains("MATOCL_LISTEN_PORT = mfscl is no number");
        Files.writeString(cfg, "MATOCL_LISTEN_PORT = 9430\n");
        assertThat(problems(text)).singleElement().asString().contains("AGENT_PORT = 9430 is one of mfsmaster's");
    }

    @Test
    void theArchivesLimitsAreReadInMooseFsDialect() throws Exception {
        Config config = read(GOOD + """
                ARCHIVE_KEEP_DAYS = 90
                ARCHIVE_MAX_SIZE = 1.5TB
                ARCHIVE_BASE_HOURS = 12
                ARCHIVE_SEGMENT_MINUTES = 5
                """);

        assertThat(config.archive()).isEqualTo(new ArchiveConfig(90, 1_500_000_000_000L, 12, 5));
    }

    @Test
    void theArchivesLimitsAreCheckedWithAllTheOthers() throws Exception {
        assertThat(problems(GOOD + """
                        ARCHIVE_KEEP_DAYS = 0
                        ARCHIVE_MAX_SIZE = 1MiB
                        ARCHIVE_BASE_HOURS = daily
                        """))
                .containsExactly(
                        "5: ARCHIVE_KEEP_DAYS = 0 is not a number from 1 to 36500; the default is 30",
                        "6: ARCHIVE_MAX_SIZE = 1MiB is not a size of at least 64.0 MiB; write for example 20GiB, the"
                                + " default",
                        "7: ARCHIVE_BASE_HOURS = daily is not a number from 1 to 8760; the default is 24");
    }

    @Test
    void whatIsToldOverHttpCanBeKeptToOneAddressOrSwitchedOff() throws Exception {
        assertThat(read(GOOD + "HTTP_LISTEN = 127.0.0.1\nHTTP_PORT = 80\n").http())
                .isEqualTo(new HttpConfig(Inet4Address.ofLiteral("127.0.0.1"), 80));
        assertThat(read(GOOD + "HTTP_PORT = 0\n").http().isOn()).isFalse();
    }

    @Test
    void httpMayNotTakeTheAgentsPortNorAHostsName() throws Exception {
        assertThat(problems(GOOD + "HTTP_LISTEN = localhost\nHTTP_PORT = 9430\n"))
                .containsExactlyInAnyOrder(
                        "6: HTTP_PORT and AGENT_PORT are both 9430; take another HTTP_PORT, or 0 for none: the agents need"
                                + " theirs for themselves",
                        "5: HTTP_LISTEN = localhost is no address; write * for all IPv4 addresses of this host, :: for"
                                + " those of IPv6 too, or one, such as 127.0.0.1");
    }

    @ParameterizedTest
    @CsvSource({
        "0,0",
        "4096,4096",
        "1k,1000",
        "1kB,1000",
        "1KiB,1024",
        "256MiB,268435456",
        "1.5GiB,1610612736",
        "2 TB,2000000000000",
        "1EiB,1152921504606846976"
    })
    void aSizeHasTheUnitsOfMooseFsOwnFiles(String text, long bytes) {
        assertThat(ByteSize.parse(text)).contains(bytes);
    }

    @ParameterizedTest
    @CsvSource({"many", "-1", "1.5.5", "10 apples", "1XiB", "16EiB", "MiB", "''"})
    void whatIsNoSizeIsNotTakenForOne(String text) {
        assertThat(ByteSize.parse(text)).isEmpty();
    }

    @Test
    void whatARestoreNeedsIsReadAlthoughTheRestIsWrong() throws Exception {
        Path file = write("NONSENSE\nDATA_PATH = /srv/mfsha\nMASTER_CFG = /srv/mfsmaster.cfg\nLEASE_MILLIS = x\n");

        assertThat(new ConfigReader(host).readMasterFiles(file))
                .isEqualTo(new MasterFiles(
                        Path.of("/srv/mfsha"), Path.of("/usr/sbin/mfsmaster"), Path.of("/srv/mfsmaster.cfg")));
        assertThat(new ConfigReader(host).defaultMasterFiles())
                .isEqualTo(new MasterFiles(
                        Path.of("/var/lib/mfsha"), Path.of("/usr/sbin/mfsmaster"), Path.of("/etc/mfs/mfsmaster.cfg")));
    }

    @Test
    void aGoodFileHasNoWarnings() throws Exception {
        assertThat(read(GOOD).warnings()).isEmpty();
    }

    @Test
    void theOrderOfTheFileIsThePriority() throws Exception {
        ClusterConfig cluster = read(GOOD).cluster();
        assertThat(cluster.nodes()).extracting(Node::name).containsExactly("m1", "m2", "w1");
        assertThat(cluster.peers()).extracting(Node::name).containsExactly("m2", "w1");
        assertThat(cluster.majority()).isEqualTo(2);
    }

    @Test
    void theInterfaceIsTheOneThatHasTheNodesAddress() throws Exception {
        assertThat(read(GOOD).address().orElseThrow())
                .extracting(AddressConfig::interfaceName, AddressConfig::cidr)
                .containsExactly("eth0", "10.77.0.100/24");
    }

    @Test
    void aWitnessNeedsNoMasterAndNoAddress() throws Exception {
        host.addresses.add(FakeHost.assigned("eth0", "10.77.0.21", 24));
        host.missing.add(Path.of("/usr/sbin/mfsmaster"));
        host.missing.add(Path.of("/etc/mfs/mfsmaster.cfg"));
        host.missing.add(Path.of("/usr/lib/mfsha/mfsha-guard"));
        String text = GOOD.replace("= m1\n", "= w1\n").replace("SHARED_ADDRESS = 10.77.0.100/24\n", "");
        assertThat(read(text).address()).isEmpty();
    }

    @Test
    void allProblemsAreReportedAtOnceWithTheirLines() throws Exception {
        assertThat(problems(GOOD + "LEASE_MILIS = 400\nnonsense\nRENEW_MILLIS = fast\nAGENT_PORT = 70000\n"))
                .satisfiesExactly(
                        first -> assertThat(first)
                                .startsWith("5: unknown key LEASE_MILIS")
                                .contains("did you mean LEASE_MILLIS?"),
                        second -> assertThat(second).startsWith("6: not a definition: nonsense"),
                        third -> assertThat(third).startsWith("7: RENEW_MILLIS = fast is not a number"),
                        fourth ->
                                assertThat(fourth).startsWith("8: AGENT_PORT = 70000 is not a number from 1 to 65535"));
    }

    @Test
    void anExternalElectorIsAChoice() throws Exception {
        String alone = GOOD.replaceFirst("WITNESSES = .*\\n", "");
        Config config = read(alone + "ELECTION = external\nSETTLE_MILLIS = 300\n");
        assertThat(config.cluster().isExternal()).isTrue();
        assertThat(config.cluster().settleMillis()).isEqualTo(300);
        assertThat(read(GOOD + "ELECTION = internal\n").cluster().isExternal()).isFalse();
    }

    @Test
    void whatContradictsTheWayToElectIsReported() throws Exception {
        assertThat(problems(GOOD + "SETTLE_MILLIS = 300\n"))
                .singleElement()
                .asString()
                .contains("SETTLE_MILLIS is given, but mfsha elects the leader itself");
        assertThat(problems(GOOD + "ELECTION = external\n"))
                .singleElement()
                .asString()
                .contains("a witness has no vote");
    }

    @Test
    void theMessageNamesFileLineFaultAndCure() throws Exception {
        Path file = write(GOOD + "ELECTION = dice\n");
        assertThatThrownBy(() -> new ConfigReader(host).read(file))
                .isInstanceOf(ConfigException.class)
                .hasMessage(
                        file + ":5: ELECTION = dice is unknown; write internal (the agents vote) or external (ucarp,"
                                + " keepalived or Pacemaker decide)");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            LEASE_MILLIS = 299                              | RENEW_MILLIS = 100 is more than a third
            DETECTION_MILLIS = 499                          | DETECTION_MILLIS = 499 is less than LEASE_MILLIS
            DRIFT_MARGIN_MILLIS = 251                       | more than half of LEASE_MILLIS
            DATA_PATH = var/lib                             | is not an absolute path
            DATA_PATH = /var/lib/mfs/ha                     | overlap
            CONTROL_SOCKET = /a/b/../../control.sock/%s     | the kernel allows 107
            INTERFACE = eth7                                | this host has no interface eth7
            INTERFACE = eth1                                | outside the network of eth1 (10.88.0.1/24)
            IMAGE_MAX_AGE_HOURS = 121                       | is not a number from 1 to 120
            NODE_NAME = m2                                  | given again, it was given on line 1
            """)
    void anImpossibleSettingIsAnError(String line, String expected) throws Exception {
        assertThat(problems(GOOD + line.formatted("x".repeat(100)) + "\n"))
                .anyMatch(problem -> problem.contains(expected));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            m2@10.77.0.12   | m1@10.77.0.12     | the name m1 is used twice
            m2@10.77.0.12   | m2@10.77.0.11     | has the same address as m1
            m2@10.77.0.12   | m2@host.example   | host.example' is no address
            m2@10.77.0.12   | m2                | is not NAME@ADDRESS
            m2@10.77.0.12   | m2@10.77.0.256    | 10.77.0.256' is no address
            m2@10.77.0.12   | m 2@10.77.0.12    | cannot be a node's name
            m1@10.77.0.11,  | x@10.77.0.11,     | NODE_NAME = m1 is neither in CANDIDATES nor in WITNESSES
            10.77.0.100/24  | 10.77.0.12/24     | SHARED_ADDRESS is m2's own address
            10.77.0.100/24  | 10.77.0.100       | is not ADDRESS/PREFIX
            10.77.0.100/24  | 10.77.0.100/33    | is not ADDRESS/PREFIX
            10.77.0.100/24  | 10.78.0.100/24    | outside the network of eth0 (10.77.0.11/24)
            """)
    void aBadMemberOrAddressIsAnError(String good, String bad, String expected) throws Exception {
        assertThat(problems(GOOD.replace(good, bad))).anyMatch(problem -> problem.contains(expected));
    }

    @Test
    void anAddressToWhichRoutersBringPacketsIsInNoNetwork() throws Exception {
        String routed = GOOD + "INTERFACE = lo\n";

        Path good = write(routed.replace("10.77.0.100/24", "10.78.0.100/32"));
        assertThat(new ConfigReader(host).read(good).address())
                .hasValueSatisfying(shared -> assertThat(shared.isRouted()).isTrue());
        assertThat(problems(routed)).singleElement().asString().contains("write 10.77.0.100/32");
    }

    @Test
    void missingFilesAreErrorsThatSayWhatToDo() throws Exception {
        host.missing.add(Path.of("/usr/sbin/mfsmaster"));
        host.missing.add(Path.of("/etc/mfs/mfsha.key"));
        assertThat(problems(GOOD))
                .anyMatch(problem -> problem.contains("install moosefs-master"))
                .anyMatch(problem -> problem.contains("mfsha keygen /etc/mfs/mfsha.key"));
    }

    @Test
    void aKeyThatOthersMayReadIsAnError() throws Exception {
        host.keyOpenToOthers = true;
        assertThat(problems(GOOD)).singleElement().asString().contains("chmod 600 /etc/mfs/mfsha.key");
    }

    @Test
    void twoVotersAreWarnedAbout() throws Exception {
        assertThat(read(GOOD.replace("WITNESSES = w1@10.77.0.21\n", "")).warnings())
                .singleElement()
                .satisfies(problem -> assertThat(problem.grave()).isTrue())
                .extracting(Problem::what)
                .asString()
                .contains("no failure is survived");
    }

    @Test
    void aDirectoryOfHooksThatIsNotThereIsWarnedAboutOnlyIfSomebodyNamedIt() throws Exception {
        host.missing.add(Path.of("/etc/mfs/mfsha.d"));
        assertThat(read(GOOD).warnings()).isEmpty();
        assertThat(read(GOOD + "HOOKS_PATH = /etc/mfs/mfsha.d\n").warnings())
                .singleElement()
                .extracting(Problem::what)
                .asString()
                .contains("is no directory, so no hook runs");
    }

    @Test
    void anEvenNumberOfVotersIsWarnedAbout() throws Exception {
        assertThat(read(GOOD.replace("w1@10.77.0.21", "w1@10.77.0.21, w2@10.77.0.22"))
                        .warnings())
                .singleElement()
                .satisfies(problem -> assertThat(problem.grave()).isFalse())
                .extracting(Problem::what)
                .asString()
                .contains("4 voters survive no more failures than 3");
    }

    @Test
    void commandsFindTheSocketInAFileThatIsWrongElsewhere() throws Exception {
        Path file = write("CONTROL_SOCKET = /run/mfsha.sock\nLEASE = 1\nNODE_NAME = nobody\n");
        assertThat(new ConfigReader(host).readControlSocket(file)).isEqualTo(Path.of("/run/mfsha.sock"));
    }

    @Test
    void aMissingFileSaysWhatWritesOne() {
        assertThatThrownBy(() -> new ConfigReader(host).read(directory.resolve("none")))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("there is no such file; `mfsha init`");
    }

    @Test
    void commentsBlanksAndCarriageReturnsAreReadAsMooseFsDoes() throws Exception {
        assertThat(read("# comment\r\n\r\n\t" + GOOD.replace("\n", " \r\n").replace(" = ", "\t="))
                        .cluster()
                        .self()
                        .name())
                .isEqualTo("m1");
    }

    @Test
    void anyTextIsEitherReadOrRefusedWithReasons() throws Exception {
        long seed = 20_260_101;
        Random random = new Random(seed);
        for (int round = 0; round < 2_000; round++) {
            StringBuilder text = new StringBuilder(GOOD);
            for (int change = 0; change < 5; change++) {
                text.setCharAt(random.nextInt(text.length()), (char) random.nextInt(1, 300));
            }
            try {
                assertThat(read(text.toString()).cluster().self().name()).isNotEmpty();
            } catch (ConfigException e) {
                assertThat(e.problems())
                        .as("seed %d round %d: %s", seed, round, text)
                        .isNotEmpty();
            }
        }
    }

    @Test
    void theExampleFileShowsEveryKeyWithItsDefaultAndItsBounds() throws Exception {
        String example = Files.readString(Path.of(System.getProperty("mfsha.root"), "packaging/mfsha.cfg.dist"))
                .replace("\n# ", " ");
        for (Key key : Key.values()) {
            String bounds = key.most() == 0
                    ? ""
                    : key.most() == Long.MAX_VALUE
                            ? "; at least " + ByteSize.inWords(key.least())
                            : "; " + key.least() + " to " + key.most();
            String end = key.defaultText()
                    .map(text -> "(default is " + text + bounds + ")" + (key.isChangeable() ? " [reload]" : "") + " "
                            + key + " = " + text + "\n")
                    .orElse(") " + key + " = ");
            assertThat(example).contains(end);
        }
    }

    @Test
    void nodesMayHaveSeveralAddressesAndAWitnessNeedsNoIpv4() throws Exception {
        Config config = read(GOOD.replace("10.77.0.11", "FD00:0::11 + 10.88.0.1+10.77.0.11")
                .replace("10.77.0.12", "10.88.0.2+10.77.0.12+fd00::12")
                .replace("10.77.0.21", "2001:db8:0:0:1:0:0:21"));

        assertThat(config.cluster().nodes())
                .hasToString(
                        "[m1@fd00::11+10.88.0.1+10.77.0.11, m2@10.88.0.2+10.77.0.12+fd00::12, w1@2001:db8::1:0:0:21]");
        AddressConfig shared = config.address().orElseThrow();
        assertThat(shared.interfaceName()).isEqualTo("eth0");
        assertThat(shared.beside(config.cluster().self())).contains(Inet4Address.ofLiteral("10.77.0.11"));
        assertThat(config.warnings()).singleElement().asString().contains("m1's address fd00::11");
    }

    @ParameterizedTest
    @CsvSource({
        "10.77.0.12, fd00::12, a candidate needs an IPv4 address",
        "10.77.0.21, fd00::21, w1@fd00::21 cannot reach m1@10.77.0.11",
        "10.77.0.12, 10.77.0.12+, is no address",
        "10.77.0.12, 10.77.0.12+10.77.0.12, 1 to 3 different addresses",
        "10.77.0.12, 10.77.0.12+fe80::1, does not name one host",
        "10.77.0.12, 10.77.0.12+10.77.0.11, has the same address as m1",
        "10.77.0.12, 10.77.0.12+10.77.0.100, SHARED_ADDRESS is m2"
    })
    void addressesThatCannotWorkAreNamed(String good, String bad, String words) throws IOException {
        assertThat(problems(GOOD.replace(good, bad))).anyMatch(problem -> problem.contains(words));
    }
}
