package org.mfsha.cli.commands;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.Node;
import org.mfsha.node.workers.Failures;

/**
 * Adds paths to the agent's messages, in commands for root. The agent names files only by their inodes, because others
 * can read its log and its status.
 */
final class FileNames {
    /** MooseFS's inode numbers have 32 bits. */
    static final long MAX_INODE = 0xffff_ffffL;

    private static final Pattern INODE = Pattern.compile("\\binode ([1-9][0-9]{0,9})\\b");
    private static final Pattern FILE = Pattern.compile("inode\\s+([0-9]{1,10})\\s+\\(([0-9.]+)\\)");
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private FileNames() {}

    /**
     * Appends the current path to each {@code inode N} in a line.
     *
     * @throws IOException if the line has an inode, and the leader's mfsmaster does not reply
     */
    static String addPaths(String line, Config config) throws IOException {
        Matcher inode = INODE.matcher(line);
        if (!inode.find()) {
            return line;
        }
        var named = new StringBuilder();
        try (MasterProbe probe = connect(config)) {
            do {
                long number = Long.parseLong(inode.group(1));
                String path = number > MAX_INODE ? "" : " (" + Printable.of(probe.path(number)) + ")";
                inode.appendReplacement(named, "$0" + Matcher.quoteReplacement(path));
            } while (inode.find());
        }
        return inode.appendTail(named).toString();
    }

    private static MasterProbe connect(Config config) throws IOException {
        var address = config.virtualIp()
                .orElseThrow(() -> new IOException("VIRTUAL_IP is not set; run this command on a candidate"))
                .address();
        return MasterProbe.connect(
                new InetSocketAddress(address, config.master().ports().clients()), TIMEOUT);
    }

    /** Replaces each inode and address in the warnings about appends with the path and the node's name. */
    static String addTo(String text, Path configFile) {
        if (!FILE.matcher(text).find()) {
            return text;
        }
        try {
            Config config = new ConfigReader().read(configFile);
            try (MasterProbe probe = connect(config)) {
                return addTo(text, config.cluster().nodes(), probe::path);
            }
        } catch (ConfigException | IOException e) {
            return text + "Could not look up the paths: " + Failures.message(e) + "\n";
        }
    }

    /** Looks up the path of an inode. */
    interface Lookup {
        String path(long inode) throws IOException;
    }

    /** A client's mount point can look like such a warning, so the numbers in the text need not be valid. */
    static String addTo(String text, List<Node> nodes, Lookup lookup) throws IOException {
        String named = text;
        for (MatchResult file : FILE.matcher(text).results().toList()) {
            long inode = Long.parseLong(file.group(1));
            Optional<InetAddress> address = Addresses.parseLiteral(file.group(2));
            if (inode <= MAX_INODE && address.isPresent()) {
                String host = nodes.stream()
                        .filter(node -> node.hasAddress(address.get()))
                        .map(Node::name)
                        .findFirst()
                        .orElse(file.group(2));
                String path = Printable.of(lookup.path(inode));
                named = named.replace(file.group(), path + " (inode " + inode + ", open on " + host + ")");
            }
        }
        return named;
    }
}
