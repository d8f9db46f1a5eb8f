package org.mfsha.cli.setup;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The options that the operator passes to {@code mfsha init}. All other settings are detected from the host.
 *
 * @param name the name of the first node; defaults to the host name
 * @param candidates the other nodes that can run mfsmaster, each as {@code NAME} or {@code NAME@ADDRESS}
 * @param witnesses the nodes that only vote, in the same format
 * @param virtualIp the virtual IP, as an address with an optional prefix length or as a host name; defaults to the
 *     address to which {@code mfsmaster} resolves
 * @param address this host's own address in the subnet of the virtual IP, which it need not have yet
 * @param extraSettings additional configuration settings by key
 */
public record InitOptions(
        Optional<String> name,
        List<String> candidates,
        List<String> witnesses,
        Optional<String> virtualIp,
        Optional<String> address,
        Map<String, String> extraSettings) {
    public InitOptions {
        candidates = List.copyOf(candidates);
        witnesses = List.copyOf(witnesses);
        extraSettings = Map.copyOf(extraSettings);
    }
}
