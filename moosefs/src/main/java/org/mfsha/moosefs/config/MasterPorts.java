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

    /**
     * Returns the ports that a configuration specifies.
     *
     * @throws IllegalArgumentException if a value is not a port number (mfsmaster itself also accepts service names),
     *     or if two ports are equal
     */
    public static MasterPorts of(MasterConfigFile file) {
        var ports = new MasterPorts(
                port(file, METALOGGERS, DEFAULT.metaloggers),
                port(file, CHUNKSERVERS, DEFAULT.chunkservers),
                port(file, CLIENTS, DEFAULT.clients));
        if (ports.clients == ports.chunkservers
                || ports.clients == ports.metaloggers
                || ports.chunkservers == ports.metaloggers) {
            throw new IllegalArgumentException("the same port is configured twice: " + ports);
        }
        return ports;
    }

    private static int port(MasterConfigFile file, String key, int defaultPort) {
        String value = file.value(key).orElse(Integer.toString(defaultPort));
        int port = value.matches("[0-9]{1,5}") ? Integer.parseInt(value) : 0;
        if (port < 1 || port > 65_535) {
            throw new IllegalArgumentException(key + " = " + value + " is not a port number between 1 and 65535");
        }
        return port;
    }

    /**
     * Returns the port on which a new master accepts clients until its recovery has ended; 19421 by default. The ports
     * just above the client port are often used by chunkservers.
     */
    public int privateClients() {
        int port = 10_000 + clients % 10_000;
        while (all().contains(port)) {
            port++;
        }
        return port;
    }

    /** Returns the ports with which a new master starts. */
    public MasterPorts withPrivateClients() {
        return new MasterPorts(metaloggers, chunkservers, privateClients());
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
