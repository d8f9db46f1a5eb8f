package org.mfsha.cli.architecture;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaFieldAccess.AccessType;
import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.leader.tasks.LeaderContext;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.runtime.DaemonProcess;
import org.mfsha.agent.takeover.GateOpening;
import org.mfsha.agent.takeover.Takeover;
import org.mfsha.cli.Main;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogOperation;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.config.Key;
import org.mfsha.node.control.ControlClient;
import org.mfsha.node.status.ProblemId;

/** Enforces the package dependency rules that the {@code package-info} files describe, and other structural rules. */
final class ArchitectureTest {
    private static final JavaClasses ALL = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .withImportOption(location -> !location.contains("-tests.jar"))
            .importPackages("org.mfsha");

    @Test
    void importsClassesOfAllModules() {
        assertThat(ALL.stream().map(javaClass -> javaClass.getPackageName().split("\\.", -1)[2]))
                .contains("core", "moosefs", "linux", "node", "agent", "cli");
    }

    /** A folder counts both by itself and together with its subfolders. */
    @Test
    void packagesHaveNoDependencyCycles() {
        slices().matching("org.mfsha.(*).(*)..").should().beFreeOfCycles().check(ALL);
        slices().matching("org.mfsha.(**)").should().beFreeOfCycles().check(ALL);
    }

    @Test
    void libraryModulesDoNotDependOnOtherModules() {
        for (String module : new String[] {"core", "moosefs", "linux"}) {
            noClasses()
                    .that()
                    .resideInAPackage("org.mfsha." + module + "..")
                    .should()
                    .dependOnClassesThat(com.tngtech.archunit.base.DescribedPredicate.describe(
                            "belong to an mfsha module other than " + module,
                            other -> other.getPackageName().startsWith("org.mfsha.")
                                    && !other.getPackageName().startsWith("org.mfsha." + module)))
                    .check(ALL);
        }
    }

    @Test
    void coreUsesNoIoClockOrThread() {
        noClasses()
                .that()
                .resideInAPackage("org.mfsha.core..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("java.io..", "java.nio..", "java.net..", "java.time..", "java.util.concurrent..")
                .orShould()
                .dependOnClassesThat()
                .areAssignableTo(Thread.class)
                .check(ALL);
    }

    @Test
    void recoveryPolicyUsesNoSocketClockOrThread() {
        noClasses()
                .that()
                .resideInAPackage("org.mfsha.moosefs.recovery..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("java.net..", "java.nio.channels..", "java.nio.file..", "java.util.concurrent..")
                .orShould()
                .dependOnClassesThat()
                .belongToAnyOf(Thread.class, System.class)
                .check(ALL);
    }

    @Test
    void agentPackagesDependOnlyOnTheirOwnAndLowerLayers() {
        layeredArchitecture()
                .consideringOnlyDependenciesInAnyPackage("org.mfsha.agent..")
                .ensureAllClassesAreContainedInArchitectureIgnoring(resideOutsideOfPackage("org.mfsha.agent.."))
                .layer("wiring")
                .definedBy("org.mfsha.agent", "..agent.runtime")
                .layer("services")
                .definedBy("..agent.operations..", "..agent.monitoring..", "..agent.hooks")
                .layer("life")
                .definedBy(
                        "..agent.role",
                        "..agent.standby..",
                        "..agent.takeover",
                        "..agent.recovery",
                        "..agent.leader..",
                        "..agent.backup..")
                .layer("foundations")
                .definedBy("..agent.cluster..", "..agent.network..", "..agent.master..", "..agent.vip")
                .whereLayer("wiring")
                .mayNotBeAccessedByAnyLayer()
                .whereLayer("services")
                .mayOnlyBeAccessedByLayers("wiring")
                .whereLayer("life")
                .mayOnlyBeAccessedByLayers("wiring", "services")
                .check(ALL);
    }

    @Test
    void onlyTheRolesControlStandbyProcesses() {
        noClasses()
                .that()
                .resideOutsideOfPackages(
                        "..agent.role",
                        "..agent.standby..",
                        "..agent.takeover",
                        "..agent.recovery",
                        "..agent.leader..",
                        "..agent.master.standby")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("..agent.master.standby", "..agent.recovery")
                .check(ALL);
    }

    @Test
    void httpAndTransportDoNotDependOnDaemonInternals() {
        noClasses()
                .that()
                .resideInAnyPackage("..agent.monitoring.http", "..agent.network.crypto", "..agent.network.transport")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "..agent.runtime",
                        "..agent.operations",
                        "..agent.hooks",
                        "..agent.role",
                        "..agent.standby..",
                        "..agent.takeover",
                        "..agent.recovery",
                        "..agent.leader..",
                        "..agent.vip",
                        "..agent.backup.verify",
                        "..agent.cluster",
                        "..agent.network.messages",
                        "..agent.network.requests",
                        "..agent.master..",
                        "..node.installation",
                        "..node.storage")
                .check(ALL);
    }

    /** An {@link IOException} makes a takeover undo its epoch, which could discard changes once the gate is open. */
    @Test
    void codeThatOpensTheGateDeclaresNoIoException() {
        assertThat(accesses(access -> isTo(access, Standby.class, "openGate"))
                        .map(access -> access.getOriginOwner().getSimpleName()))
                .containsOnly("GateOpening");
        assertThat(accesses(access -> isTo(access, GateOpening.class, "open"))
                        .map(access -> access.getOrigin().getFullName()))
                .singleElement()
                .asString()
                .contains("Takeover.openGate(");

        Stream<JavaMethod> inTakeover = ALL.get(Takeover.class).getMethods().stream()
                .filter(method -> method.getName().matches("run|openGate|serve"));
        assertThat(Stream.concat(ALL.get(GateOpening.class).getMethods().stream(), inTakeover)
                        .flatMap(method -> method.getExceptionTypes().stream())
                        .map(JavaClass::getSimpleName))
                .containsOnly("InterruptedException");
    }

    /** A component that takes one of these records hides what it uses. */
    @Test
    void onlyClassesThatConnectComponentsTakeAllSharedParts() {
        assertThat(usersOf("org.mfsha.agent.runtime.Cluster"))
                .containsOnly("Agent", "AgentOperations", "AgentTasks", "Candidate", "CandidateOperations");
        assertThat(usersOf(LeaderContext.class.getName()))
                .containsOnly("Cluster", "ReplicaController", "Takeover", "ActiveMaster", "ChunkTasks");
    }

    private static Stream<String> usersOf(String className) {
        return ALL.get(className).getDirectDependenciesToSelf().stream()
                .map(dependency -> dependency.getOriginClass().getName().replaceAll(".*\\.|\\$.*", ""));
    }

    /** An operator could set and apply a key that no code reads, without any effect. */
    @Test
    void everySettingIsRead() {
        assertThat(ALL.get(Key.class).getFields())
                .filteredOn(field -> field.getRawType().isEquivalentTo(Key.class))
                .isNotEmpty()
                .filteredOn(field -> field.getAccessesToSelf().stream()
                        .noneMatch(access -> access.getAccessType() == AccessType.GET))
                .isEmpty();
    }

    /** Operators may silence this ID. A failure that can lose data needs an ID of its own. */
    @Test
    void onlyHarmlessFailuresAreReportedAsTaskFailed() {
        assertThat(accesses(access -> isTo(access, ProblemId.class, "TASK_FAILED"))
                        .map(JavaAccess::getOriginOwner)
                        .filter(owner -> !owner.getPackageName().equals(ProblemId.class.getPackageName()))
                        .map(owner -> owner.getSimpleName()))
                .containsOnly("RetryUntilDone", "RegistrationMonitor");
    }

    @Test
    void onlyWorkersCreatesThreads() {
        noClasses()
                .that()
                .resideInAnyPackage("org.mfsha.node..", "org.mfsha.agent..", "org.mfsha.cli..")
                .and()
                .resideOutsideOfPackage("..node.workers")
                .should()
                .callMethod(Thread.class, "ofPlatform")
                .orShould()
                .callMethod(Thread.class, "ofVirtual")
                .orShould()
                .callMethod(Thread.class, "startVirtualThread", Runnable.class)
                .orShould()
                .callConstructor(Thread.class, Runnable.class)
                .orShould()
                .dependOnClassesThat()
                .belongToAnyOf(Executors.class)
                .check(ALL);
    }

    @Test
    void onlyProcessesStartsPrograms() {
        assertThat(accesses(access ->
                                isTo(access, ProcessBuilder.class, "start.*") || isTo(access, Runtime.class, "exec"))
                        .map(access -> access.getOriginOwner().getSimpleName()))
                .containsOnly("Processes");
    }

    @Test
    void noClassUsesPredictableRandomNumbers() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .haveFullyQualifiedName(Random.class.getName())
                .orShould()
                .callMethod(Math.class, "random")
                .orShould()
                .callMethod(RandomGenerator.class, "getDefault")
                .check(ALL);
    }

    @Test
    void onlyMainAndDaemonProcessExitTheJvm() {
        noClasses()
                .that()
                .doNotBelongToAnyOf(Main.class, DaemonProcess.class)
                .should()
                .callMethod(System.class, "exit", int.class)
                .orShould()
                .callMethod(Runtime.class, "exit", int.class)
                .orShould()
                .callMethod(Runtime.class, "halt", int.class)
                .check(ALL);
    }

    /**
     * A switch on the operation, or a comparison of its name, would ignore a newly declared operation. Decisions use
     * the declared effects. The exceptions only produce reports, or handle unrecognized operations.
     */
    @Test
    void onlyListedClassesSwitchOnChangelogOperationsOrReadTheirNames() {
        assertThat(accesses(access -> isTo(access, ChangelogOperation.class, "ordinal|name")
                                || isTo(access, ChangelogEntry.class, "operationName"))
                        .map(access -> access.getOriginOwner().getName().replaceAll(".*\\.|\\$.*", "")))
                .containsOnly(
                        "Bookkeeping",
                        "ChangelogEntry",
                        "ChangelogOperation",
                        "LostChangeDescriber",
                        "ParsedEntry",
                        "PathResolver",
                        "SessionTracker",
                        "TolerantReader",
                        // Reproduces attributes of files, for which no effect is declared.
                        "TreeReplay");
    }

    @Test
    void onlyListedCodeWritesFilesWithoutDurableFile() {
        assertThat(accesses(ArchitectureTest::writesFile)
                        .filter(access -> !access.getOriginOwner().isEquivalentTo(DurableFile.class))
                        .map(access -> access.getOriginOwner().getSimpleName() + "."
                                + access.getOrigin().getName()))
                .containsOnly(
                        // Writes to the standard error.
                        "Logging.install",
                        // These write to /proc.
                        "OfflineRestore.raiseOomScore",
                        "ProcessProtection.avoidOomKiller",
                        "ProcessProtection.setAutogroupPriority",
                        // The module linux cannot use DurableFile. The gate's files last only as long as its process.
                        "PipeGate.createFiles",
                        // Writes to MooseFS as an application does, to test the failover.
                        "ProbeDirectory.write",
                        // A child process writes its output to a file that no other user can replace.
                        "ConfigValidator.run",
                        "EmptyMaster.start",
                        "OfflineRestore.run",
                        "SupportBundleCommand.log");
    }

    /** A channel is writable only with one of the two options. */
    private static boolean writesFile(JavaAccess<?> access) {
        String target = access.getTarget().getFullName();
        return isTo(access, StandardOpenOption.class, "WRITE|APPEND")
                || isTo(access, Files.class, "write.*|newOutputStream|newBufferedWriter|create(Temp)?File")
                || (isTo(access, Files.class, "copy") && !target.contains("OutputStream"))
                || isTo(access, RandomAccessFile.class, "write.*|setLength|getChannel")
                || isTo(access, ProcessBuilder.Redirect.class, "to|appendTo")
                || (isTo(access, ProcessBuilder.class, "redirect(Output|Error)") && target.contains("java.io.File"))
                || target.matches("java.io.(FileOutputStream|FileWriter).<init>.*")
                || target.matches("java.io.Print(Stream|Writer).<init>.java.(io.File|lang.String).*");
    }

    private static Stream<JavaAccess<?>> accesses(Predicate<JavaAccess<?>> filter) {
        return ALL.stream().flatMap(type -> type.getAccessesFromSelf().stream()).filter(filter);
    }

    private static boolean isTo(JavaAccess<?> access, Class<?> owner, String memberRegex) {
        return access.getTargetOwner().isEquivalentTo(owner) && access.getName().matches(memberRegex);
    }

    /** Sleeping is allowed only where there is no event to wait for. Each exception is listed with its reason. */
    @Test
    void onlyListedClassesCallSleep() {
        noClasses()
                .that()
                // mfsmaster sends no notification when it has saved its metadata.
                .doNotHaveFullyQualifiedName("org.mfsha.node.installation.SaveRequest")
                .and()
                // Waits for the wall clock to reach a full second.
                .doNotHaveFullyQualifiedName("org.mfsha.agent.operations.SwitchoverOperation")
                .and()
                // Limits a rate.
                .doNotHaveFullyQualifiedName("org.mfsha.moosefs.wire.DownloadLimit")
                .and()
                // Polls for states that depend on other hosts, such as the restart permit.
                .doNotHaveFullyQualifiedName("org.mfsha.cli.commands.Polling")
                .and()
                // Polls the status of agents that are still starting, from another process.
                .doNotHaveFullyQualifiedName("org.mfsha.cli.setup.FirstStart")
                .and()
                // Waits until the host's addresses have stopped changing, which no event signals.
                .doNotHaveFullyQualifiedName("org.mfsha.node.installation.PendingAdoption")
                .and()
                // Polls for the heartbeats that confirm a dissolution.
                .doNotHaveFullyQualifiedName("org.mfsha.cli.commands.LeaveCommand")
                .and()
                // Polls until a plain mfsmaster listens, which systemd does not report.
                .doNotHaveFullyQualifiedName("org.mfsha.cli.setup.PlainMaster")
                .and()
                // Polls the state of another node's mfsmaster during the shutdown.
                .doNotHaveFullyQualifiedName("org.mfsha.agent.runtime.LocalChunkserver")
                .and()
                // Polls for further attempts to connect, which the kernel does not report.
                .doNotHaveFullyQualifiedName("org.mfsha.agent.runtime.LostHostReset")
                .and()
                // Polls until its own server listens, which no other caller waits for.
                .doNotHaveFullyQualifiedName("org.mfsha.agent.runtime.NetworkWarmup")
                .and()
                // Polls an overloaded chunkserver, which does not announce when it has time again.
                .doNotHaveFullyQualifiedName("org.mfsha.agent.takeover.ChunkOperationResolver")
                .and()
                // Polls mfsmaster's sessions and the kernel's sockets, neither of which announces a change.
                .resideOutsideOfPackage("org.mfsha.agent.operations.mounts")
                .and()
                // Polls the agent until the locks from before a reboot are released.
                .doNotHaveFullyQualifiedName("org.mfsha.cli.commands.StatusCommand")
                .and()
                // Polls the changelog, which another process writes.
                .doNotHaveFullyQualifiedName("org.mfsha.cli.commands.CurrentHistory")
                .and()
                // Delays the restart of a failed task.
                .doNotHaveFullyQualifiedName("org.mfsha.node.workers.Workers")
                .and()
                // Implements a timeout for a channel that does not support one.
                .doNotBelongToAnyOf(ControlClient.class)
                .should()
                .callMethod(Thread.class, "sleep", long.class)
                .orShould()
                .callMethod(Thread.class, "sleep", java.time.Duration.class)
                .orShould()
                .callMethod(Thread.class, "sleep", long.class, int.class)
                .orShould()
                .callMethod(java.util.concurrent.TimeUnit.class, "sleep", long.class)
                .check(ALL);
    }
}
