package org.mfsha.lab;

/** The ways in which a site distributes its roles over its hosts. */
public enum Layout {
    /** The candidates, the witnesses, the chunkservers and the clients are separate hosts. */
    DEDICATED,
    /** Two hosts are each candidate, chunkserver and client. A third one is a witness. */
    PAIR,
    /** Three hosts are each candidate, chunkserver and client. */
    TRIO;

    /** Returns whether the candidates are the only chunkservers; see {@link SmallSite}. */
    public boolean isSmall() {
        return this != DEDICATED;
    }

    /** Returns the usual number of candidates. */
    public int candidates() {
        return this == TRIO ? 3 : 2;
    }

    /** Returns the number of witnesses that completes three voters. */
    public int witnesses() {
        return 3 - candidates();
    }
}
