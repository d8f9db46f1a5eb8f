package org.mfsha.node.checks;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.mfsha.core.NodeKind;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Guide;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks that no failover manager, such as keepalived, controls a virtual IP that mfsha moves by itself. That program
 * would keep the address on a host that is not the leader, and its scripts could start a second master.
 *
 * @param owners the programs that control a virtual IP on this host, or will do so at their next start
 */
public record FailoverManagerCheck(List<Owner> owners) implements Check {
    /**
     * A failover manager that controls a virtual IP.
     *
     * @param source its configuration file, or a description of its process
     */
    public record Owner(String program, Inet4Address address, String source) {}

    /** Copies the list. */
    public FailoverManagerCheck {
        owners = List.copyOf(owners);
    }

    /** Examines this host. With external election, a failover manager is expected, and none is listed. */
    public static FailoverManagerCheck of(Config config) throws IOException {
        return of(Path.of("/"), config);
    }

    /** @param root the file system root, {@code /} except in tests */
    static FailoverManagerCheck of(Path root, Config config) throws IOException {
        if (config.cluster().isExternal() || config.cluster().self().kind() == NodeKind.REMOTE) {
            return new FailoverManagerCheck(List.of());
        }
        List<Owner> owners = new ArrayList<>();
        for (Inet4Address address : config.virtualIpAddresses()) {
            List<Path> inUse = keepalivedFiles(root);
            for (AddressSyntax syntax : AddressSyntax.values()) {
                if (syntax.isFailoverManager()) {
                    Assignment.find(root, syntax, syntax == AddressSyntax.KEEPALIVED ? inUse : List.of(), address)
                            .forEach(found -> owners.add(new Owner(
                                    syntax.program(), address, found.file().toString())));
                }
            }
            // keepalived keeps its addresses if the operator has only moved its file away.
            inUse.stream()
                    .filter(Files::notExists)
                    .forEach(file -> owners.add(
                            new Owner("keepalived", address, "it still runs, although " + file + " is gone")));
            for (LocalProcess ucarp : running(root, "ucarp")) {
                if (ucarp.option("-[BMnPz]*a|--addr").equals(Optional.of(address.getHostAddress()))) {
                    owners.add(new Owner("ucarp", address, "the command line of " + ucarp));
                }
            }
        }
        return new FailoverManagerCheck(owners);
    }

    /** Ignores the processes of other users than root, who could otherwise prevent the setup. */
    private static List<LocalProcess> running(Path root, String program) throws IOException {
        return LocalProcess.named(root.resolve("proc"), program).stream()
                .filter(process -> process.uid() == 0)
                .toList();
    }

    /** Returns the configuration files of the running instances, as keepalived(8) chooses them. */
    private static List<Path> keepalivedFiles(Path root) throws IOException {
        Path local = Path.of("usr/local/etc/keepalived/keepalived.conf");
        String usual = Files.exists(root.resolve(local)) ? "/" + local : "/etc/keepalived/keepalived.conf";
        return running(root, "keepalived").stream()
                .map(process -> {
                    String file = process.option("-[nlDdPCVIR]*f|--use-file").orElse(usual);
                    return file.startsWith("/")
                            ? root.resolve(file.replaceFirst("^/+", ""))
                            : process.directory().resolve("cwd").resolve(file);
                })
                .distinct()
                .toList();
    }

    /** Returns the reason why this host must not become a node or adopt its mfsmaster, if there is one. */
    public Optional<String> refusal() {
        return findings().stream().map(Problem::message).findFirst();
    }

    @Override
    public String subject() {
        return "other failover managers";
    }

    @Override
    public List<Problem> findings() {
        if (owners.isEmpty()) {
            return List.of();
        }
        return List.of(ProblemId.CONFIG_ERROR.local(
                owners.stream()
                        .map(owner -> owner.program() + " controls the virtual IP "
                                + owner.address().getHostAddress() + " (" + owner.source() + ")")
                        .collect(Collectors.joining(", and ")),
                "two hosts would have that address after a takeover",
                "take the address away from that program on all hosts, and on the master's host last, because it"
                        + " would otherwise start a second master; see " + Guide.SETUP.reference()));
    }
}
