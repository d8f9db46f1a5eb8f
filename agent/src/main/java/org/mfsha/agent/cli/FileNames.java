package org.mfsha.agent.cli;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.ConfigException;
import org.mfsha.agent.config.ConfigReader;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.workers.Failures;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.moosefs.wire.MasterProbe;

/** Adds paths and node names to the agent's warnings. The agent omits paths, because its status is public. */
final class FileNames {
    private static final Pattern FILE = Pattern.compile("inode\\s+([0-9]{1,10})\\s+\\(([0-9.]+)\\)");
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private FileNames() {}

    static String addTo(String text, Path configFile) {
        List<MatchResult> files = FILE.matcher(text).results().toList();
        if (files.isEmpty()) {
            return text;
        }
        try {
            Config config = new ConfigReader().read(configFile);
            var address = config.virtualIp()
                    .orElseThrow(() -> new IOException("VIRTUAL_IP is not set"))
                    .address();
            var master = new InetSocketAddress(address, config.master().ports().clients());
            try (MasterProbe probe = MasterProbe.connect(master, TIMEOUT)) {
                String named = text;
                for (MatchResult file : files) {
                    String path = Printable.of(probe.path(Long.parseLong(file.group(1))));
                    String host = config.cluster().nodes().stream()
                            .filter(node -> node.hasAddress(InetAddress.ofLiteral(file.group(2))))
                            .map(Node::name)
                            .findFirst()
                            .orElse(file.group(2));
                    named = named.replace(file.group(), path + " (inode " + file.group(1) + ", open on " + host + ")");
                }
                return named;
            }
        } catch (ConfigException | IOException e) {
            return text + "Could not look up the paths: " + Failures.message(e) + "\n";
        }
    }
}
