package org.mfsha.cli.commands;

import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.Eviction;
import org.mfsha.node.status.RecordJson;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "evict",
        description = {
            "Release the file locks of a host that is off, so that its services can start elsewhere. The command"
                    + " removes the sessions of that host's mounts, and a recovery stops waiting for the host. It first"
                    + " shows the mounts and the locked files. It refuses, with exit status 1, if any node sees a sign"
                    + " of life. The status is also 1 if a mount keeps its locks because its host is unknown."
                    + " A node that reboots releases its own locks, and does not need this command.",
            "",
            "MAKE SURE THAT THE HOST IS OFF. If it is only cut off, its programs keep running without their locks. "
                    + "Its mounts are refused when it returns, but a write that has begun can still reach the "
                    + "chunkservers.",
            ""
        })
final class EvictCommand extends AgentCommand {
    /** Covers millions of open files. The leader fails much earlier if its mfsmaster stops replying. */
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    private static final int MAX_SHOWN_FILES = 20;

    @Parameters(index = "0", paramLabel = "HOST", description = "a node, or the name or IP address of any client")
    private String host = "";

    @Option(
            names = "--session",
            paramLabel = "ID",
            description = "remove only this session, although the host may be running; for a mount whose programs have"
                    + " ended, such as one from before the reboot of a host without an agent; may be repeated")
    private List<Long> sessions = new ArrayList<>();

    @Option(names = "--dry-run", description = "only check and show what would be released")
    private boolean dryRun;

    @Option(names = "--yes", description = "do not ask for confirmation")
    private boolean yes;

    @Option(names = "--json", description = "print the result as JSON; requires --yes or --dry-run")
    private boolean json;

    @Override
    public Integer call() throws CommandException, ConfigException {
        boolean asks = !yes && !dryRun;
        if (json && asks) {
            throw usageError("--json requires --yes or --dry-run");
        }
        List<String> addresses = resolve();
        if (asks) {
            Eviction preview = request(addresses, true);
            if (!preview.signsOfLife().isEmpty()) {
                return report(preview);
            }
            DataLossOptions.confirm(spec, false, describeMounts(preview) + warning(), host);
        }
        Eviction result = request(addresses, dryRun);
        if (asks && result.evicted()) {
            out().println(describeOutcome(result));
            return ExitStatus.OK;
        }
        return report(result);
    }

    /** Returns no address for a node, because the leader knows all of its addresses. */
    private List<String> resolve() throws ConfigException {
        if (new ConfigReader().read(agent.configFile()).cluster().node(host).isPresent()) {
            return List.of();
        }
        try {
            return Stream.of(InetAddress.getAllByName(host))
                    .map(Addresses::format)
                    .toList();
        } catch (UnknownHostException _) {
            throw usageError(host + " is neither a node nor a known host name; give its IP address");
        }
    }

    private Eviction request(List<String> addresses, boolean isDryRun) throws CommandException {
        PrintWriter err = spec.commandLine().getErr();
        Caller caller = Caller.withProgress(step -> {
            err.println(step + " ...");
            err.flush();
        });
        return agent.request(Api.EVICT, new Api.Evict(host, addresses, sessions, isDryRun), caller, TIMEOUT);
    }

    private int report(Eviction result) throws CommandException {
        boolean isRefused = !result.signsOfLife().isEmpty();
        if (json) {
            out().println(RecordJson.pretty(result));
        } else {
            out().print(isRefused && result.mounts().isEmpty() ? "" : describeMounts(result));
            out().print(isRefused ? "" : describeOutcome(result) + "\n");
            out().flush();
        }
        if (isRefused) {
            throw new CommandException(ExitStatus.FAILED, describeRefusal(result));
        }
        return ExitStatus.OK;
    }

    private String describeMounts(Eviction result) {
        if (result.mounts().isEmpty()) {
            return "mfsmaster has no " + (sessions.isEmpty() ? "" : "such ") + "session from "
                    + String.join(" or ", result.addresses()) + ". If the mount uses another address of " + host
                    + ", give that address; `mfsha status` lists the absent mounts that hold locks.\n";
        }
        return result.mounts().stream().map(mount -> describe(host, mount)).collect(Collectors.joining());
    }

    static String describe(String host, Eviction.Mount mount) {
        List<String> files = mount.lockedFiles();
        var text = new StringBuilder(
                        host + ":" + Printable.of(mount.mountPoint()) + " (session " + mount.session() + "): ")
                .append(mount.complete() ? "" : "at least ")
                .append(files.size() == 1 ? "1 locked file\n" : files.size() + " locked files\n");
        files.stream().limit(MAX_SHOWN_FILES).forEach(path -> text.append("  " + Printable.of(path) + "\n"));
        if (files.size() > MAX_SHOWN_FILES) {
            text.append("  and " + (files.size() - MAX_SHOWN_FILES) + " more, which --json lists\n");
        }
        return text.toString();
    }

    private String warning() {
        return (sessions.isEmpty()
                        ? "Continue only if " + host + " is OFF. If it is only cut off,"
                        : "Continue only if the programs that used these mounts have ENDED. Otherwise")
                + " the service runs twice, and the evicted mounts stay unusable.";
    }

    private String describeOutcome(Eviction result) {
        int count = result.mounts().size();
        String mounts = count == 1 ? "1 mount" : count + " mounts";
        return result.evicted()
                ? "Evicted " + host + ": released the locks of " + mounts + "."
                : "No sign of life was found. Without --dry-run, the command releases the locks of " + mounts + ".";
    }

    private String describeRefusal(Eviction result) {
        String refusal = "refused, because there is a sign of life: " + String.join("; ", result.signsOfLife());
        if (!sessions.isEmpty()) {
            return refusal;
        }
        return refusal + ". Switch " + host + " off first"
                + (result.mounts().isEmpty()
                        ? ""
                        : ". If it has rebooted since it used a mount above, name that mount with --session");
    }
}
