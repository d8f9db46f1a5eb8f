package org.mfsha.moosefs.config;

import java.util.Map;
import java.util.Set;

/** The three TCP ports on which an mfsmaster listens (matomlserv.c, matocsserv.c, matoclserv.c, 3.0.117). */
public record MasterPorts(int metaloggers, int chunkservers, int clients) {
    /** The MooseFS default ports. */
    public static final MasterPorts DEFAULT = new MasterPorts(9419, 9420, 9421);

    private static final String METALOGGERS = "MATOML_LISTEN_PORT";
    private static final String CHUNKSERVERS = "MATOCS_LISTEN_PORT";
    private static final String CLIENTS = "MATOCL_LISTEN_PORT";
    private static final String OLD_CLIENTS = "MATOCU_LISTEN_PORT";
    private static final String OLD_CLIENTS_HOST = "MATOCU_LISTEN_HOST";

    /**
     * Returns the ports on which an mfsmaster with this configuration listens after its start.
     *
     * @throws IllegalArgumentException if a value is not a port number (mfsmaster itself also accepts service names),
     *     or if two ports are equal
     */
    public static MasterPorts of(MasterConfigFile file) {
        var ports = new MasterPorts(
                port(file, METALOGGERS, DEFAULT.metaloggers),
                port(file, CHUNKSERVERS, DEFAULT.chunkservers),
                port(file, startsWithOldKeys(file) ? OLD_CLIENTS : CLIENTS, DEFAULT.clients));
        if (ports.clients == ports.chunkservers
                || ports.clients == ports.metaloggers
                || ports.chunkservers == ports.metaloggers) {
            throw new IllegalArgumentException("the same port is configured twice: " + ports);
        }
        return ports;
    }

    /**
     * Returns whether mfsmaster would move its client port at its first reload. At its start, mfsmaster uses the old
     * key {@code MATOCU_LISTEN_PORT} only if {@code MATOCU_LISTEN_HOST} is set too. At a reload, it uses the key in any
     * case (matoclserv.c, matoclserv_reload and matoclserv_init; 3.0.117 and 4.59.2).
     */
    public static boolean changesAtReload(MasterConfigFile file) {
        return !hasCurrentKeys(file)
                && !startsWithOldKeys(file)
                && file.value(OLD_CLIENTS)
                        .filter(port -> !port.equals(Integer.toString(DEFAULT.clients)))
                        .isPresent();
    }

    private static boolean startsWithOldKeys(MasterConfigFile file) {
        return !hasCurrentKeys(file) && file.value(OLD_CLIENTS_HOST).isPresent();
    }

    /**
     * Returns whether MATOCL_LISTEN_PORT or MATOCL_LISTEN_HOST is set. mfsmaster then ignores both of the old MATOCU
     * keys.
     */
    private static boolean hasCurrentKeys(MasterConfigFile file) {
        return file.value(CLIENTS).isPresent()
                || file.value(MasterConfigFile.CLIENTS_HOST).isPresent();
    }

    private static int port(MasterConfigFile file, String key, int defaultPort) {
        String value = file.value(key).orElse(Integer.toString(defaultPort));
        int port = value.matches("[0-9]{1,5}") ? Integer.parseInt(value) : 0;
        if (port < 1 || port > 65_535) {
            throw new IllegalArgumentException(key + " = " + value + " is not a port number between 1 and 65535");
        }
        return port;
    }

    /** Returns all three ports. */
    public Set<Integer> all() {
        return Set.of(metaloggers, chunkservers, clients);
    }

    /** Returns the ports as {@code mfsmaster.cfg} settings. */
    public Map<String, String> settings() {
        return Map.of(
                METALOGGERS,
                Integer.toString(metaloggers),
                CHUNKSERVERS,
                Integer.toString(chunkservers),
                CLIENTS,
                Integer.toString(clients));
    }

    @Override
    public String toString() {
        return METALOGGERS + " = " + metaloggers + ", " + CHUNKSERVERS + " = " + chunkservers + ", " + CLIENTS + " = "
                + clients;
    }
}
