package org.mfsha.node.config;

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
    private static final String VALID_CONFIG = """
            NODE_NAME = m1
            CANDIDATES = m1@10.77.0.11, m2@10.77.0.12
            WITNESSES = w1@10.77.0.21
            VIRTUAL_IP = 10.77.0.100/24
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
                    .map(problem -> problem.line() + ": " + problem.message() + "; " + problem.remedy())
                    .toList();
        }
    }

    @Test
    void appliesDefaultValues() throws Exception {
        Config config = read(VALID_CONFIG);
        assertThat(config.value(Key.LEASE_MILLIS)).isEqualTo(500);
        assertThat(config.value(Key.LOG_LEVEL)).isEqualTo(System.Logger.Level.INFO);
        assertThat(config.synchronous()).isEqualTo(SynchronousStandbys.Mode.ON);
        assertThat(config.master())
                .isEqualTo(new MasterConfig(
                        Path.of("/usr/sbin/mfsmaster"),
                        Path.of("/etc/mfs/mfsmaster.cfg"),
                        MasterPorts.DEFAULT,
                        Path.of("/var/lib/mfs")));
        assertThat(config.local())
                .isEqualTo(new LocalConfig(
                        Path.of("/etc/mfs/mfsha.key"),
                        Path.of("/var/lib/mfsha"),
                        Path.of("/var/lib/mfsha/control.sock"),
                        Path.of("/usr/lib/mfsha/mfsha-guard")));
        assertThat(config.cluster().agentPort()).isEqualTo(9430);
        assertThat(config.value(Key.HTTP_LISTEN)).isEqualTo(new ListenAddresses(true, List.of()));
        assertThat(config.cluster().election()).isEqualTo(ElectionMode.MAJORITY);
    }

    @Test
    void reloadAppliesReloadableSettingsAndListsChanges() throws Exception {
        Config running = read(VALID_CONFIG);
        write(VALID_CONFIG + "VERIFY_HOURS = 6\nHOOK_TIMEOUT_SECONDS = 90\nMASTER_HANG_MILLIS = 3000\n");
        Config changed = new ConfigReader(host).reload(running);

        assertThat(changed.value(Key.VERIFY_HOURS)).isEqualTo(6);
        assertThat(ConfigReader.changes(running, changed))
                .containsExactly("VERIFY_HOURS = 6", "HOOK_TIMEOUT_SECONDS = 90");
    }

    @Test
    void reloadNamesRemovedKeyThatHasNoDefault() throws Exception {
        Config running = read(VALID_CONFIG + "METALOGGERS = 10.77.0.31\n");
        write(VALID_CONFIG);

        assertThat(ConfigReader.changes(running, new ConfigReader(host).reload(running)))
                .containsExactly("METALOGGERS is no longer set");
    }

    @Test
    void doesNotAdviseReplacingKeyThatIsOnlyUnreadable(@TempDir Path keys) throws Exception {
        Path key = Files.createFile(keys.resolve("mfsha.key"));
        host.missing.add(key);

        assertThat(problems(VALID_CONFIG + "KEY_FILE = " + key + "\n"))
                .singleElement()
                .asString()
                .contains("as root")
                .doesNotContain("keygen");
    }

    /** The agent rewrites the node lists in its own format when the membership changes. */
    @Test
    void reloadIgnoresFormattingChangesInNodeLists() throws Exception {
        Config running = read(VALID_CONFIG);
        write(VALID_CONFIG.replace(", ", ","));

        Config changed = new ConfigReader(host).reload(running);

        assertThat(changed.source().values()).isNotEqualTo(running.source().values());
        assertThat(ConfigReader.changes(running, changed)).isEmpty();
    }

    @Test
    void recheckReportsErrorThatWouldPreventRestart() throws Exception {
        Config running = read(VALID_CONFIG);
        write(VALID_CONFIG + "LEASE_MILLIS = soon\n");

        assertThat(new ConfigReader(host).recheck(running))
                .singleElement()
                .matches(problem -> problem.message().contains("LEASE_MILLIS = soon is not an integer"));
    }

    @Test
    void reloadRejectsAllChangesThatRequireRestartWithLineNumbers() throws Exception {
        Config running = read(VALID_CONFIG);
        write(VALID_CONFIG.replace("/24", "/25") + "VERIFY_HOURS = 6\nLEASE_MILLIS = 600\nDETECTION_MILLIS = 600\n");

        assertThatThrownBy(() -> new ConfigReader(host).reload(running))
                .isInstanceOfSatisfying(
                        ConfigException.class,
                        e -> assertThat(e.problems())
                                .extracting(ConfigProblem::line)
                                .containsExactlyInAnyOrder(4, 6, 7))
                .hasMessageContaining(
                        "LEASE_MILLIS has changed, but it cannot be changed while the agent is running; restart")
                .isInstanceOfSatisfying(
                        NotReloadableException.class,
                        e -> assertThat(e.keys())
                                .containsExactlyInAnyOrder("VIRTUAL_IP", "LEASE_MILLIS", "DETECTION_MILLIS"));
    }

    @Test
    void readsMasterPortsFromMasterCfgAndRejectsChangedOrInvalidPorts() throws Exception {
        Path cfg = Files.writeString(directory.resolve("mfsmaster.cfg"), "MATOCL_LISTEN_PORT = 19421\n");
        String text = VALID_CONFIG + "MASTER_CFG = " + cfg + "\n";
        Config running = read(text);
        assertThat(running.master().ports()).isEqualTo(new MasterPorts(9419, 9420, 19_421));
        assertThat(new ConfigReader(host).reload(running).master().ports())
                .isEqualTo(running.master().ports());

        Files.writeString(cfg, "MATOCL_LISTEN_PORT = 9421\n");
        assertThatThrownBy(() -> new ConfigReader(host).reload(running))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(
                        "the ports in " + cfg + " have changed, but they cannot be changed while the agent is running")
                .isInstanceOfSatisfying(
                        NotReloadableException.class,
                        e -> assertThat(e.portsChanged()).isTrue());

        Files.writeString(cfg, "MATOCL_LISTEN_PORT = mfscl\n");
        assertThat(problems(text))
                .singleElement()
                .asString()
                .contains("MATOCL_LISTEN_PORT = mfscl is not a port number");
        Files.writeString(cfg, "MATOCL_LISTEN_PORT = 9430\n");
        assertThat(problems(text))
                .singleElement()
                .asString()
                .contains("AGENT_PORT = 9430 conflicts with one of mfsmaster's");
    }

    @Test
    void parsesArchiveLimitsWithMooseFsSizeUnits() throws Exception {
        Config config = read(VALID_CONFIG + """
                ARCHIVE_KEEP_DAYS = 90
                ARCHIVE_MAX_SIZE = 1.5TB
                """);

        assertThat(config.value(Key.ARCHIVE_KEEP_DAYS)).isEqualTo(90);
        assertThat(config.value(Key.ARCHIVE_MAX_SIZE)).isEqualTo(1_500_000_000_000L);
    }

    @Test
    void reportsAllInvalidArchiveLimits() throws Exception {
        assertThat(problems(VALID_CONFIG + """
                        ARCHIVE_KEEP_DAYS = 0
                        ARCHIVE_MAX_SIZE = 1MiB
                        ARCHIVE_CHECKPOINT_HOURS = daily
                        """))
                .containsExactly(
                        "5: ARCHIVE_KEEP_DAYS = 0 is not an integer in the range 1 to 36500; the default is 30",
                        "6: ARCHIVE_MAX_SIZE = 1MiB is not a valid size of at least "
                                + "64.0 MiB; use a value such as 20GiB (the default)",
                        "7: ARCHIVE_CHECKPOINT_HOURS = daily is not an integer "
                                + "in the range 1 to 8760; the default is 24");
    }

    @Test
    void httpCanBeBoundToOneAddressOrDisabled() throws Exception {
        Config config = read(VALID_CONFIG + "HTTP_LISTEN = 127.0.0.1\nHTTP_PORT = 0\n");

        assertThat(config.value(Key.HTTP_LISTEN).explicit()).containsExactly(Inet4Address.ofLiteral("127.0.0.1"));
        assertThat(config.value(Key.HTTP_LISTEN).implied(config)).isEmpty();
        assertThat(config.value(Key.HTTP_PORT)).isZero();
    }

    @Test
    void rejectsHttpPortEqualToAgentPortAndHostNameAsListenAddress() throws Exception {
        assertThat(problems(VALID_CONFIG + "HTTP_LISTEN = localhost\nHTTP_PORT = 9430\n"))
                .containsExactlyInAnyOrder(
                        "6: HTTP_PORT and AGENT_PORT are both 9430; choose a "
                                + "different HTTP_PORT, or set it to 0 to disable HTTP",
                        "5: HTTP_LISTEN = localhost is not a list of IP addresses; use cluster and any further"
                                + " addresses, separated by commas; or only * for all IPv4 addresses, or only :: for"
                                + " all IPv4 and IPv6 addresses");
        assertThat(problems(VALID_CONFIG + "HTTP_LISTEN = cluster, *\n"))
                .singleElement()
                .asString()
                .contains("combines a wildcard with other items");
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
    void parsesSizesWithMooseFsUnits(String text, long bytes) {
        assertThat(ByteSize.parse(text)).contains(bytes);
    }

    @ParameterizedTest
    @CsvSource({"many", "-1", "1.5.5", "10 apples", "1XiB", "16EiB", "MiB", "''"})
    void rejectsInvalidSize(String text) {
        assertThat(ByteSize.parse(text)).isEmpty();
    }

    @Test
    void readsPathsNeededForRestoreFromOtherwiseInvalidFile() throws Exception {
        Path file = write("NONSENSE\nDATA_PATH = /srv/mfsha\nMASTER_CFG = /srv/mfsmaster.cfg\nLEASE_MILLIS = x\n");

        assertThat(new ConfigReader(host).readMasterFiles(file))
                .isEqualTo(new MasterFiles(
                        Path.of("/srv/mfsha"), Path.of("/usr/sbin/mfsmaster"), Path.of("/srv/mfsmaster.cfg")));
        assertThat(new ConfigReader(host).defaultMasterFiles())
                .isEqualTo(new MasterFiles(
                        Path.of("/var/lib/mfsha"), Path.of("/usr/sbin/mfsmaster"), Path.of("/etc/mfs/mfsmaster.cfg")));
    }

    @Test
    void validFileHasNoWarnings() throws Exception {
        assertThat(read(VALID_CONFIG).warnings()).isEmpty();
    }

    @Test
    void listsNodesInFileOrderAndComputesQuorum() throws Exception {
        ClusterConfig cluster = read(VALID_CONFIG).cluster();
        assertThat(cluster.nodes()).extracting(Node::name).containsExactly("m1", "m2", "w1");
        assertThat(cluster.peers()).extracting(Node::name).containsExactly("m2", "w1");
        assertThat(cluster.quorumSize()).isEqualTo(2);
    }

    @Test
    void interfaceDefaultsToInterfaceWithNodeAddress() throws Exception {
        assertThat(read(VALID_CONFIG).virtualIp().orElseThrow())
                .extracting(VirtualIpConfig::interfaceName, VirtualIpConfig::cidr)
                .containsExactly("eth0", "10.77.0.100/24");
    }

    @Test
    void witnessRequiresNeitherMfsmasterNorVirtualIp() throws Exception {
        host.addresses.add(FakeHost.assigned("eth0", "10.77.0.21", 24));
        host.missing.add(Path.of("/usr/sbin/mfsmaster"));
        host.missing.add(Path.of("/etc/mfs/mfsmaster.cfg"));
        host.missing.add(Path.of("/usr/lib/mfsha/mfsha-guard"));
        String text = VALID_CONFIG.replace("= m1\n", "= w1\n").replace("VIRTUAL_IP = 10.77.0.100/24\n", "");
        assertThat(read(text).virtualIp()).isEmpty();
    }

    @Test
    void reportsAllProblemsTogetherWithLineNumbers() throws Exception {
        assertThat(problems(VALID_CONFIG + "LEASE_MILIS = 400\nnonsense\nVERIFY_HOURS = fast\nAGENT_PORT = 70000\n"))
                .satisfiesExactly(
                        first -> assertThat(first)
                                .startsWith("5: unknown key LEASE_MILIS")
                                .contains("did you mean LEASE_MILLIS?"),
                        second ->
                                assertThat(second).startsWith("6: invalid line").doesNotContain("nonsense"),
                        third -> assertThat(third).startsWith("7: VERIFY_HOURS = fast is not an integer"),
                        fourth -> assertThat(fourth)
                                .startsWith("8: AGENT_PORT = 70000 is not an integer in the range 1 to 65535"));
    }

    @Test
    void parsesExternalAndInternalElectionModes() throws Exception {
        String withoutWitness = VALID_CONFIG.replaceFirst("WITNESSES = .*\\n", "");
        Config config = read(withoutWitness + "ELECTION = external\nSETTLE_MILLIS = 300\n");
        assertThat(config.cluster().isExternal()).isTrue();
        assertThat(config.cluster().settleMillis()).isEqualTo(300);
        assertThat(read(VALID_CONFIG + "ELECTION = internal\n").cluster().isExternal())
                .isFalse();
    }

    @Test
    void rejectsSettingsThatConflictWithElectionMode() throws Exception {
        assertThat(problems(VALID_CONFIG + "SETTLE_MILLIS = 300\n"))
                .singleElement()
                .asString()
                .contains("SETTLE_MILLIS is set, but it applies only to ELECTION = external");
        assertThat(problems(VALID_CONFIG + "ELECTION = external\n"))
                .singleElement()
                .asString()
                .contains("witnesses are not supported with ELECTION = external");
    }

    @Test
    void errorMessageContainsFileLineProblemAndRemedy() throws Exception {
        Path file = write(VALID_CONFIG + "ELECTION = dice\n");
        assertThatThrownBy(() -> new ConfigReader(host).read(file))
                .isInstanceOf(ConfigException.class)
                .hasMessage(file + ":5: ELECTION = dice is invalid; use internal (the agents elect the "
                        + "leader) or external (ucarp or keepalived elects it)");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            DETECTION_MILLIS = 499                          | DETECTION_MILLIS = 499 is less than LEASE_MILLIS
            DATA_PATH = var/lib                             | is not an absolute path
            DATA_PATH = /var/lib/mfs/ha                     | overlap
            CONTROL_SOCKET = /a/b/../../control.sock/%s     | a path of at most 107 bytes
            INTERFACE = eth7                                | interface eth7 does not exist on this host
            INTERFACE = eth1                                | outside the subnet of interface eth1 (10.88.0.1/24)
            REPLICA_MAX_AGE_HOURS = 121                       | is not an integer in the range 1 to 120
            NODE_NAME = m2                                  | is already set on line 1
            """)
    void rejectsInvalidSetting(String line, String expected) throws Exception {
        assertThat(problems(VALID_CONFIG + line.formatted("x".repeat(100)) + "\n"))
                .anyMatch(problem -> problem.contains(expected));
    }

    @Test
    void rejectsVirtualIpOnInfiniBand() throws Exception {
        host.addresses.add(FakeHost.assigned("ib0", "10.77.0.11", 24));

        assertThat(problems(VALID_CONFIG + "INTERFACE = ib0\n"))
                .singleElement()
                .asString()
                .contains("interface ib0 is not Ethernet", "INTERFACE = lo");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            m2@10.77.0.12   | m1@10.77.0.12     | node name m1 is used more than once
            m2@10.77.0.12   | m2@10.77.0.11     | has the same address as m1
            m2@10.77.0.12   | m2@host.example   | host.example' is not a valid IP address
            m2@10.77.0.12   | m2                | is not in the form NAME@ADDRESS
            m2@10.77.0.12   | m2@10.77.0.256    | 10.77.0.256' is not a valid IP address
            m2@10.77.0.12   | m 2@10.77.0.12    | is not a valid node name
            m1@10.77.0.11,  | x@10.77.0.11,     | NODE_NAME = m1 is not listed in CANDIDATES, WITNESSES or
            10.77.0.100/24  | 10.77.0.12/24     | VIRTUAL_IP is also the address of node m2
            10.77.0.100/24  | 10.77.0.100       | is not in the form ADDRESS/PREFIX
            10.77.0.100/24  | 10.77.0.100/33    | is not in the form ADDRESS/PREFIX
            10.77.0.100/24  | 10.78.0.100/24    | outside the subnet of interface eth0 (10.77.0.11/24)
            """)
    void rejectsInvalidMemberOrVirtualIp(String original, String replacement, String expected) throws Exception {
        assertThat(problems(VALID_CONFIG.replace(original, replacement)))
                .anyMatch(problem -> problem.contains(expected));
    }

    @Test
    void routedVirtualIpOnLoopbackRequiresPrefixLength32() throws Exception {
        String routed = VALID_CONFIG + "INTERFACE = lo\n";

        Path validFile = write(routed.replace("10.77.0.100/24", "10.78.0.100/32"));
        assertThat(new ConfigReader(host).read(validFile).virtualIp())
                .hasValueSatisfying(
                        virtualIp -> assertThat(virtualIp.isRouted()).isTrue());
        assertThat(problems(routed)).singleElement().asString().contains("set VIRTUAL_IP = 10.77.0.100/32");
    }

    @Test
    void reportsMissingFilesWithRemedies() throws Exception {
        host.missing.add(Path.of("/usr/sbin/mfsmaster"));
        host.missing.add(Path.of("/etc/mfs/mfsha.key"));
        assertThat(problems(VALID_CONFIG))
                .anyMatch(problem -> problem.contains("install the moosefs-master package"))
                .anyMatch(problem -> problem.contains("mfsha keygen /etc/mfs/mfsha.key"));
    }

    @Test
    void rejectsKeyFileAccessibleToOtherUsers() throws Exception {
        host.keyAccessibleToOthers = true;
        assertThat(problems(VALID_CONFIG)).singleElement().asString().contains("chmod 600 /etc/mfs/mfsha.key");
    }

    @Test
    void reportsCriticalWarningForTwoVoters() throws Exception {
        assertThat(read(VALID_CONFIG.replace("WITNESSES = w1@10.77.0.21\n", "")).warnings())
                .singleElement()
                .satisfies(problem -> assertThat(problem.critical()).isTrue())
                .extracting(ConfigProblem::message)
                .asString()
                .contains("cannot tolerate any failure");
    }

    @Test
    void warnsAboutMissingHooksDirectoryOnlyIfExplicitlyConfigured() throws Exception {
        host.missing.add(Path.of("/etc/mfs/mfsha.d"));
        assertThat(read(VALID_CONFIG).warnings()).isEmpty();
        assertThat(read(VALID_CONFIG + "HOOKS_PATH = /etc/mfs/mfsha.d\n").warnings())
                .singleElement()
                .extracting(ConfigProblem::message)
                .asString()
                .contains("is not a directory, so no hooks will run");
    }

    @Test
    void warnsAboutEvenNumberOfVoters() throws Exception {
        assertThat(read(VALID_CONFIG.replace("w1@10.77.0.21", "w1@10.77.0.21, w2@10.77.0.22"))
                        .warnings())
                .singleElement()
                .satisfies(problem -> assertThat(problem.critical()).isFalse())
                .extracting(ConfigProblem::message)
                .asString()
                .contains("4 voters tolerate no more failures than 3");
    }

    @Test
    void readsControlSocketFromOtherwiseInvalidFile() throws Exception {
        Path file = write("CONTROL_SOCKET = /run/mfsha.sock\nLEASE = 1\nNODE_NAME = other\nLOG_LEVEL = loud\n");
        assertThat(new ConfigReader(host).readControlSocket(file)).isEqualTo(Path.of("/run/mfsha.sock"));
    }

    @Test
    void errorForMissingFileSuggestsMfshaInit() {
        assertThatThrownBy(() -> new ConfigReader(host).read(directory.resolve("none")))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("the configuration file does not exist; create it with `mfsha init`");
    }

    @Test
    void parsesCommentsWhitespaceAndCarriageReturnsLikeMooseFs() throws Exception {
        assertThat(read("# comment\r\n\r\n\t"
                                + VALID_CONFIG.replace("\n", " \r\n").replace(" = ", "\t="))
                        .cluster()
                        .self()
                        .name())
                .isEqualTo("m1");
    }

    @Test
    void randomlyMutatedFileIsEitherParsedOrRejectedWithProblems() throws Exception {
        long seed = 20_260_101;
        Random random = new Random(seed);
        for (int round = 0; round < 2_000; round++) {
            StringBuilder text = new StringBuilder(VALID_CONFIG);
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
    void acceptsMultipleAddressesPerNodeAndIpv6OnlyWitness() throws Exception {
        Config config = read(VALID_CONFIG
                .replace("10.77.0.11", "FD00:0::11 + 10.88.0.1+10.77.0.11")
                .replace("10.77.0.12", "10.88.0.2+10.77.0.12+fd00::12")
                .replace("10.77.0.21", "2001:db8:0:0:1:0:0:21"));

        assertThat(config.cluster().nodes())
                .hasToString(
                        "[m1@fd00::11+10.88.0.1+10.77.0.11, m2@10.88.0.2+10.77.0.12+fd00::12, w1@2001:db8::1:0:0:21]");
        VirtualIpConfig virtualIp = config.virtualIp().orElseThrow();
        assertThat(virtualIp.interfaceName()).isEqualTo("eth0");
        assertThat(virtualIp.addressInSubnet(config.cluster().self())).contains(Inet4Address.ofLiteral("10.77.0.11"));
        assertThat(config.warnings()).singleElement().asString().contains("the address fd00::11 of node m1");
    }

    @ParameterizedTest
    @CsvSource({
        "10.77.0.12, fd00::12, a candidate must have an IPv4 address",
        "10.77.0.21, fd00::21, w1@fd00::21 cannot reach m1@10.77.0.11",
        "10.77.0.12, 10.77.0.12+, is not a valid IP address",
        "10.77.0.12, 10.77.0.12+10.77.0.12, 1 to 3 distinct addresses",
        "10.77.0.12, 10.77.0.12+fe80::1, cannot identify a node",
        "10.77.0.12, 10.77.0.12+10.77.0.11, has the same address as m1",
        "10.77.0.12, 10.77.0.12+10.77.0.100, VIRTUAL_IP is also the address of node m2"
    })
    void rejectsUnusableNodeAddresses(String original, String replacement, String expected) throws IOException {
        assertThat(problems(VALID_CONFIG.replace(original, replacement)))
                .anyMatch(problem -> problem.contains(expected));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ARCHIVE_KEEP_DAY  | 60     | did you mean ARCHIVE_KEEP_DAYS",
                "ARCHIVE_KEEP_DAYS | many   | ARCHIVE_KEEP_DAYS",
                "MASTER_PROGRAM    | /bin/x | cannot be changed while the agent is running",
                "LOG_LEVEL         | 'info\nHOOKS_PATH = /tmp' | not printable ASCII"
            })
    void refusesEditThatReloadWouldNotApply(String key, String value, String message) throws Exception {
        Config running = read(VALID_CONFIG);
        new ConfigReader(host).validateEdit(running, "ARCHIVE_KEEP_DAYS", "60");

        assertThatThrownBy(() -> new ConfigReader(host).validateEdit(running, key, value))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(message);
    }

    @Test
    void recognizesStrictModeInEverySpelling() {
        assertThat(ConfigReader.selectsStrict("SYNCHRONOUS", "\"Strict\" # safe"))
                .isTrue();
        assertThat(ConfigReader.selectsStrict("SYNCHRONOUS", "on")).isFalse();
        assertThat(ConfigReader.selectsStrict("LOG_LEVEL", "strict")).isFalse();
    }
}
