package org.mfsha.moosefs.config;

import java.net.Inet4Address;

/**
 * Where mfsmaster serves metaloggers: it gives all metadata to whoever asks there (matomlserv.c, 3.0.117). A leader's standbys ask,
 * and its own agent, at the address of its host.
 *
 * @param chosen an administrator's {@code MATOML_LISTEN_HOST}
 * @param own this host's own address, which other candidates reach
 */
public record MetaloggersHost(String chosen, Inet4Address own) {
    private static final String EVERYWHERE = "*";

    /** What a configuration says. */
    public static MetaloggersHost of(MasterConfigFile file, Inet4Address own) {
        return new MetaloggersHost(file.value(MasterConfigFile.METALOGGERS_HOST).orElse(EVERYWHERE), own);
    }

    /** What is chosen, if standbys can replicate there; otherwise the one address that they need. */
    public String effective() {
        return isEverywhere() ? EVERYWHERE : own.getHostAddress();
    }

    /** Whether standbys can replicate at what is chosen. */
    public boolean suffices() {
        return isEverywhere() || chosen.equals(effective());
    }

    /** Whether every address of the host is chosen. */
    public boolean isEverywhere() {
        return chosen.startsWith(EVERYWHERE);
    }
}
