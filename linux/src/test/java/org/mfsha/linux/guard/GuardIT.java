package org.mfsha.linux.guard;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.linux.Await;
import org.mfsha.linux.Network;
import org.mfsha.linux.RealMaster;

/** Tests how the guard enforces the lease, supervises its child process and parses commands. */
@Tag("moosefs")
class GuardIT extends GuardFixture {
    @Test
    void leaseExpiryStopsChildAndRemovesVirtualIpWhileAgentIsSilent() throws Exception {
        try (Guard guard = Guard.start(network, SLEEP)) {
            guard.serve(SHORT_LEASE_MILLIS);
            assertThat(guard.nextEvent()).startsWith("suspended lease ");
            assertThat(hasVirtualIp()).isFalse();
            guard.awaitChildStopped();
        }
    }

    /**
     * Tests {@code raise_priority_of_session}. All kernels that the project is tested on provide
     * {@code /proc/PID/autogroup}.
     */
    @Test
    void raisesAutogroupPriorityOfChildSession() throws Exception {
        try (Guard guard = Guard.start(network, SLEEP)) {
            assertThat(Path.of("/proc/" + guard.childPid() + "/autogroup"))
                    .content()
                    .contains("nice -19");
        }
    }

    @Test
    void killingStandbyDoesNotRemoveVirtualIpOfServingGuardOnSameHost() throws Exception {
        try (Guard serving = Guard.start(network, SLEEP);
                Guard standby = Guard.start(network, SLEEP)) {
            serving.serve(LONG_LEASE_MILLIS);

            standby.send("kill");
            assertThat(standby.nextEvent()).isEqualTo("killed");
            assertThat(standby.nextEvent()).isEqualTo("exited signal 9");

            assertThat(serving.isQuietFor(300))
                    .as("the serving guard did not have to restore the virtual IP")
                    .isTrue();
            assertThat(hasVirtualIp()).isTrue();
        }
    }

    @Test
    void keepsServingWhenLeaseIsExtended() throws Exception {
        try (Guard guard = Guard.start(network, SLEEP)) {
            guard.send(
                    Guard.leaseCommand("serve", SHORT_LEASE_MILLIS),
                    Guard.leaseCommand("lease", LONG_LEASE_MILLIS),
                    Guard.leaseCommand("lease", 10)); // An earlier expiry time does not shorten the lease.
            assertThat(guard.nextEvent()).isEqualTo("serving");
            assertThat(guard.isQuietFor(SHORT_LEASE_MILLIS + 500)).isTrue();
            assertThat(hasVirtualIp()).isTrue();
        }
    }

    @Test
    void shortenIsAcknowledgedAndLeaseExpiresEarlier() throws Exception {
        try (Guard guard = Guard.start(network, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            guard.expireLease();
            guard.awaitChildStopped();
            assertThat(hasVirtualIp()).isFalse();
        }
    }

    @Test
    void shortenToPastTimeSuspendsChildBeforeAcknowledging() throws Exception {
        try (Guard guard = Guard.start(network, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            guard.sendLease("shorten", -100);
            assertThat(guard.nextEvent()).startsWith("suspended lease ");
            assertThat(guard.nextEvent()).startsWith("shortened ");
            guard.awaitChildStopped();
        }
    }

    @Test
    void shortenNeverExtendsLeaseAndIsAcknowledgedWhileSuspended() throws Exception {
        try (Guard guard = Guard.start(network, SLEEP)) {
            guard.send(
                    Guard.leaseCommand("serve", SHORT_LEASE_MILLIS), Guard.leaseCommand("shorten", LONG_LEASE_MILLIS));
            assertThat(guard.nextEvent()).isEqualTo("serving");
            assertThat(guard.nextEvent()).startsWith("shortened ");
            assertThat(guard.nextEvent()).startsWith("suspended lease ");
            guard.sendLease("shorten", LONG_LEASE_MILLIS);
            assertThat(guard.nextEvent()).startsWith("shortened ");
            guard.awaitChildStopped();
        }
    }

    @Test
    void leaseCommandDoesNotResumeChildAfterLeaseExpiry() throws Exception {
        try (Guard guard = Guard.start(network, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            guard.expireLease();
            guard.sendLease("lease", LONG_LEASE_MILLIS);
            assertThat(guard.isQuietFor(300)).isTrue();
            guard.awaitChildStopped();
            guard.sendLease("resume", LONG_LEASE_MILLIS);
            assertThat(guard.nextEvent()).isEqualTo("serving");
            assertThat(hasVirtualIp()).isTrue();
            Await.until("the child is running", () -> !guard.childIsStopped());
        }
    }

    /** The agent sends a resume when it regains the lease, and another if it then reads the report of the expiry. */
    @Test
    void repeatedResumeOnlyExtendsLease() throws Exception {
        try (Guard guard = Guard.start(network, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            guard.expireLease();
            guard.send(
                    Guard.leaseCommand("resume", SHORT_LEASE_MILLIS),
                    Guard.leaseCommand("resume", LONG_LEASE_MILLIS),
                    Guard.leaseCommand("resume", -1)); // An earlier expiry time does not shorten the lease.
            assertThat(guard.nextEvent()).isEqualTo("serving");
            assertThat(guard.isQuietFor(SHORT_LEASE_MILLIS + 500)).isTrue();
            assertThat(hasVirtualIp()).isTrue();
            assertThat(guard.childIsStopped()).isFalse();

            guard.expireLease();
            guard.awaitChildStopped();
            assertThat(hasVirtualIp()).isFalse();
        }
    }

    @Test
    void leaseExpiryStopsChildWhileMainLoopIsBlockedInKernel() throws Exception {
        try (Guard guard = Guard.startWithBlockedKernel(network, 2, SLEEP)) {
            guard.sendLease("serve", SHORT_LEASE_MILLIS);
            guard.awaitChildStopped();
            assertThat(guard.isQuietFor(1))
                    .as("the guard's main loop is still blocked")
                    .isTrue();

            guard.unblockKernel();
            assertThat(guard.nextEvent()).isEqualTo("serving");
            assertThat(guard.nextEvent()).startsWith("suspended lease ");
            assertThat(hasVirtualIp()).isFalse();
            guard.sendLease("resume", LONG_LEASE_MILLIS);
            assertThat(guard.nextEvent()).isEqualTo("serving");
            Await.until("the child is running", () -> !guard.childIsStopped());
        }
    }

    @Test
    void childStaysStoppedWhenLeaseExpiresDuringResume() throws Exception {
        // Five netlink requests precede the delayed one: removal at startup, addition, a check after the kernel's
        // notification, removal at the suspension, and a check that no longer finds the address.
        try (Guard guard = Guard.startWithBlockedKernel(network, 6, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            guard.send("suspend");
            assertThat(guard.nextEvent()).isEqualTo("suspended command");
            guard.sendLease("resume", SHORT_LEASE_MILLIS);
            assertThat(guard.isQuietFor(SHORT_LEASE_MILLIS))
                    .as("the guard's main loop is blocked until the lease has expired")
                    .isTrue();

            guard.unblockKernel();
            assertThat(guard.nextEvent()).startsWith("suspended lease ");
            assertThat(hasVirtualIp()).isFalse();
            assertThat(guard.childIsStopped()).isTrue();
        }
    }

    @Test
    void reportsSuspensionForServeOrResumeWithExpiredLease() throws Exception {
        try (Guard guard = Guard.start(network, SLEEP)) {
            for (String command : List.of("serve", "resume")) {
                guard.sendLease(command, -1);
                assertThat(guard.nextEvent()).startsWith("suspended lease ");
                guard.awaitChildStopped();
                assertThat(hasVirtualIp()).isFalse();
            }

            guard.sendLease("resume", LONG_LEASE_MILLIS);
            assertThat(guard.nextEvent()).isEqualTo("serving");
            Await.until("the child is running", () -> !guard.childIsStopped());
        }
    }

    @Test
    void killsChildAndRemovesVirtualIpWhenAgentPipeCloses() throws Exception {
        try (Guard guard = Guard.start(network, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            guard.closeInput();
            assertThat(guard.nextEvent()).isEqualTo("exited signal 9");
            assertThat(hasVirtualIp()).isFalse();
            assertThat(guard.childHasExited()).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"serve", "lease", "shorten", "resume"})
    void acknowledgesKillAfterRemovingVirtualIpAndIgnoresLateLeaseCommand(String command) throws Exception {
        try (Guard guard = Guard.start(network, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            guard.send("kill", Guard.leaseCommand(command, LONG_LEASE_MILLIS));
            assertThat(guard.nextEvent()).isEqualTo("killed");
            assertThat(hasVirtualIp()).isFalse();
            assertThat(guard.nextEvent()).isEqualTo("exited signal 9");
        }
    }

    @Test
    void ignoresLateResumeAfterKillOfSuspendedChild() throws Exception {
        try (Guard guard = Guard.start(network, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            guard.expireLease();
            guard.send("kill", Guard.leaseCommand("resume", LONG_LEASE_MILLIS));
            assertThat(guard.nextEvent()).isEqualTo("killed");
            assertThat(guard.nextEvent()).isEqualTo("exited signal 9");
        }
    }

    @Test
    void sigtermKillsChildAndRemovesVirtualIp() throws Exception {
        try (Guard guard = Guard.start(network, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            Network.run("kill", "-TERM", Long.toString(guard.process().pid()));
            assertThat(guard.nextEvent()).isEqualTo("exited signal 9");
            assertThat(hasVirtualIp()).isFalse();
            assertThat(guard.process().waitFor(60, TimeUnit.SECONDS)).isTrue();
        }
    }

    @Test
    void killingGuardAlsoKillsMfsmasterRunningAsAnotherUser() throws Exception {
        try (RealMaster master = RealMaster.withCheckpoint();
                Guard guard = Guard.start(network, master.command())) {
            awaitListener();
            ProcessHandle child = ProcessHandle.of(guard.childPid()).orElseThrow();
            assertThat(child.info().user()).hasValue("mfs");
            List<ProcessHandle> helpers = child.children().toList();
            assertThat(helpers).isNotEmpty();
            guard.process().destroyForcibly();
            Await.until("mfsmaster has exited", guard::childHasExited);
            Await.until(
                    "mfsmaster's helper processes have exited",
                    () -> helpers.stream().noneMatch(ProcessHandle::isAlive));
        }
    }

    /** Root in a user namespace, as in an unprivileged container, may not signal other users through a descriptor. */
    @Test
    void killingGuardInUserNamespaceKillsChildThatHasChangedItsUser() throws Exception {
        try (Guard guard = Guard.startInUserNamespace(
                network, 99, List.of("setpriv", "--reuid=99", "--inh-caps=-all", "sleep", "600"))) {
            ProcessHandle child = ProcessHandle.of(guard.childPid()).orElseThrow();
            Await.until(
                    "the child has changed its user",
                    () -> child.info().command().orElse("").endsWith("/sleep"));
            try {
                guard.process().destroyForcibly();
                Await.until("the child has exited", guard::childHasExited);
            } finally {
                child.destroyForcibly();
            }
        }
    }

    @Test
    void killsChildThatClosesItsInheritedDescriptors() throws Exception {
        List<String> command = List.of("python3", "-c", "import os, time; os.closerange(3, 1024); time.sleep(600)");
        try (Guard guard = Guard.start(network, command)) {
            assertThat(guard.nextEvent()).isEqualTo("exited signal 9");
        }
    }

    @Test
    void killsSubprocessThatOutlivesChild() throws Exception {
        try (Guard guard = Guard.start(network, List.of("bash", "-c", "sleep 600 & wait"))) {
            ProcessHandle child = ProcessHandle.of(guard.childPid()).orElseThrow();
            Await.until("the child has forked", () -> child.children().findAny().isPresent());
            ProcessHandle subprocess = child.children().findAny().orElseThrow();

            guard.send("kill");

            assertThat(guard.process().waitFor(60, TimeUnit.SECONDS)).isTrue();
            assertThat(subprocess.isAlive()).isFalse();
        }
    }

    @Test
    void newGuardRemovesVirtualIpLeftByKilledGuard() throws Exception {
        try (Guard guard = Guard.start(network, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
        }
        assertThat(hasVirtualIp()).isTrue();
        try (Guard next = Guard.start(network, SLEEP)) {
            assertThat(hasVirtualIp()).isFalse();
            assertThat(next.childHasExited()).isFalse();
        }
    }

    @Test
    void removesVirtualIpBeforeReportingChildExit() throws Exception {
        try (Guard guard = Guard.start(network, SLEEP)) {
            guard.serve(LONG_LEASE_MILLIS);
            Network.run("kill", "-SEGV", Long.toString(guard.childPid()));
            assertThat(guard.nextEvent()).isEqualTo("exited signal 11");
            assertThat(hasVirtualIp()).isFalse();
            assertThat(guard.nextEvent()).isEqualTo("(end)");
        }
    }

    @Test
    void reportsChildExitCode() throws Exception {
        try (Guard guard = Guard.start(network, List.of("bash", "-c", "exit 7"))) {
            assertThat(guard.nextEvent()).isEqualTo("exited code 7");
        }
    }

    @Test
    void clientConnectionSurvivesSuspendAndResume() throws Exception {
        String echo = """
                import socket
                connection = socket.create_server(('0.0.0.0', 9421)).accept()[0]
                while True:
                    data = connection.recv(99)
                    if not data: break
                    connection.sendall(data)
                """;
        try (Guard guard = Guard.start(network, List.of("python3", "-c", echo))) {
            guard.serve(LONG_LEASE_MILLIS);
            awaitListener();
            Process client = network.start(network.client(), "python3", "-u", "-c", CLIENT);
            var lines = client.inputReader();
            assertThat(lines.readLine()).isEqualTo("one");
            guard.send("suspend");
            assertThat(guard.nextEvent()).isEqualTo("suspended command");
            client.getOutputStream().write('\n');
            client.getOutputStream().flush();
            Thread.sleep(700);
            guard.sendLease("resume", LONG_LEASE_MILLIS);
            assertThat(guard.nextEvent()).isEqualTo("serving");
            assertThat(lines.readLine()).isEqualTo("two");
        }
    }

    private void awaitListener() {
        Await.until(
                "the child listens",
                () -> !Network.run("ss", "-N", network.server(), "-Hltn").isBlank());
    }

    private static final String CLIENT = """
            import socket, sys
            c = socket.create_connection(('10.0.0.100', 9421), 20)
            for word in 'one', 'two':
                c.sendall(word.encode())
                print(c.recv(99).decode())
                if word == 'one': sys.stdin.readline()
            """;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                " ",
                "bogus",
                "serve",
                "serve ",
                "serve x",
                "serve -5",
                "serve 0",
                "serve 5 6",
                "lease 1e3",
                "serve 99999999999999999999",
                "SERVE 5",
                "resume 1",
                "suspend 5",
                "kill 9",
                "lease 5",
                "shorten",
                "shorten 5"
            })
    void rejectsMalformedOrOutOfSequenceCommandWithoutSideEffects(String command) throws Exception {
        try (Guard guard = Guard.start(network, SLEEP)) {
            guard.send(command);
            assertThat(guard.nextEvent()).startsWith("error ");
            guard.send("pid");
            assertThat(guard.nextEvent()).isEqualTo("pid " + guard.childPid());
            assertThat(guard.childIsStopped()).isFalse();
            assertThat(hasVirtualIp()).isFalse();
        }
    }

    @Test
    void reportsSingleErrorForOverlongLine() throws Exception {
        try (Guard guard = Guard.start(network, SLEEP)) {
            guard.send("x".repeat(100_000));
            assertThat(guard.nextEvent()).startsWith("error ");
            guard.send("pid");
            assertThat(guard.nextEvent()).startsWith("pid ");
        }
    }
}
