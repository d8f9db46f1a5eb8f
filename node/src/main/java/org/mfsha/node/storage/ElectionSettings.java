package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import org.mfsha.core.MemberSet;
import org.mfsha.core.protocol.Action.VoterState;

/**
 * The election settings that must be identical on all nodes. Two quorums are guaranteed to intersect only if they are
 * drawn from the same voters, and a voter waits long enough for a lease to expire only if it uses the same lease
 * duration. Immutable.
 *
 * @param voters the names of all nodes, sorted
 * @param leaseMillis the lease duration
 */
public record ElectionSettings(List<String> voters, long leaseMillis) {
    public ElectionSettings {
        voters = voters.stream().sorted().toList();
    }

    /** Returns the settings hash, which covers the voters and the lease duration. */
    public long settingsHash() {
        return hash(String.join(",", voters) + " " + leaseMillis);
    }

    /**
     * Returns a settings hash that covers only the lease duration. It applies when the membership was changed at
     * runtime: the membership then belongs to an epoch, and a campaigning node learns it from the voters.
     */
    public long leaseHash() {
        return hash("lease " + leaseMillis);
    }

    private static long hash(String settings) {
        try {
            byte[] text = settings.getBytes(StandardCharsets.US_ASCII);
            return ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(text))
                    .getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available in this Java runtime", e);
        }
    }

    /**
     * Fails if a voter must not start with these settings, because its voters were edited after its first vote.
     *
     * @param before the settings of the previous start
     * @param external whether an external failover manager elects the leader, which needs no quorum
     */
    public void requireSafeChange(ElectionSettings before, VoterState voterState, boolean external) throws IOException {
        boolean changedOnline = !voterState.memberSet().equals(MemberSet.CONFIGURED);
        if (!external && !changedOnline && voterState.promised() > 0 && !voters.equals(before.voters())) {
            throw new IOException("CANDIDATES and WITNESSES list " + voters
                    + ", but the voters of the cluster are "
                    + before.voters()
                    + ", and nodes with different voters could elect two leaders. Revert the edit of mfsha.cfg,"
                    + " start the agent, and use `mfsha member` to add or remove nodes");
        }
    }
}
