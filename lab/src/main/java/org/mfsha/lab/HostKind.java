package org.mfsha.lab;

/** The kinds of hosts in a lab, each with its name prefix and address range. */
public enum HostKind {
    /** Runs an agent, which starts mfsmaster. */
    CANDIDATE("m", 10),
    /** Runs an agent that only votes. */
    WITNESS("w", 20),
    /** Runs mfschunkserver. */
    CHUNKSERVER("cs", 30, 60, 100),
    /** Runs the stock mfsmetalogger. */
    METALOGGER("ml", 50),
    /** Mounts the file system. */
    CLIENT("client", 70, 100, 151);

    private static final int FIRST_RANGE_HOSTS = 9;

    private final String prefix;
    private final int addressBase;
    private final int maxHosts;

    /**
     * Replaces {@code addressBase} from the tenth host on: those hosts use the addresses from 10.77.0.110 to
     * 10.77.0.251.
     */
    private final int secondAddressBase;

    HostKind(String prefix, int addressBase) {
        this(prefix, addressBase, FIRST_RANGE_HOSTS, addressBase);
    }

    HostKind(String prefix, int addressBase, int maxHosts, int secondAddressBase) {
        this.prefix = prefix;
        this.addressBase = addressBase;
        this.maxHosts = maxHosts;
        this.secondAddressBase = secondAddressBase;
    }

    int maxHosts() {
        return maxHosts;
    }

    String hostName(int number) {
        return prefix + number;
    }

    String hostAddress(int number) {
        return "10.77.0." + ((number <= FIRST_RANGE_HOSTS ? addressBase : secondAddressBase) + number);
    }
}
