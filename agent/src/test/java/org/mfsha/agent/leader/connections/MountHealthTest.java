package org.mfsha.agent.leader.connections;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.wire.SessionList.Session;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.UnavailablePeer;

/** Only web1 was a client of the previous leader. */
final class MountHealthTest {
    private final MountHealth health =
            new MountHealth(Set.of("10.0.0.1"), address -> address.replace("10.0.0.", "web"));

    private static Session session(long id, int host, boolean connected) {
        return new Session(id, "10.0.0." + host, "/mnt/mfs", connected);
    }

    private MountHealth.Report list(long refusals, Session... sessions) {
        return health.update(List.of(sessions), _ -> refusals, Instant.EPOCH);
    }

    @Test
    void mountIsRefusedOnlyWhileItsRefusalsContinue() {
        Session refused = session(1, 1, false);

        assertThat(list(1, refused).problem()).isEmpty();
        assertThat(list(3, refused).problem()).map(Problem::id).contains(ProblemId.ALL_MOUNTS_REFUSED);
        assertThat(list(5, refused, session(2, 2, true)).problem().orElseThrow())
                .returns(ProblemId.MOUNTS_REFUSED, Problem::id)
                .returns("web1: mfsmaster refuses the mount web1:/mnt/mfs", Problem::headline);
        assertThat(list(5, refused).problem()).isEmpty();
    }

    @Test
    void mountIsAbsentUntilItsHostHasMountedAgain() {
        assertThat(list(0, session(2, 2, true)).mounts().connected()).isOne();
        assertThat(list(0, session(2, 2, false)).mounts().absent()).isOne();
        assertThat(list(0, session(2, 2, false), session(3, 2, true)).mounts().absent())
                .isZero();
        assertThat(list(0, session(2, 2, false)).mounts().absent()).isZero();
    }

    @Test
    void sessionThatHadLeftThePreviousLeaderIsNotAbsent() {
        assertThat(list(0, session(1, 1, false), session(2, 2, false)).mounts().unavailable())
                .extracting(UnavailablePeer::name)
                .containsExactly("web1:/mnt/mfs");
    }

    @Test
    void listsTheExactMountPointAndNamesItForDisplay() {
        String exact = "/`\n\udce9" + "x".repeat(90);

        assertThat(list(0, new Session(1, "10.0.0.1", "/short", false, exact))
                        .mounts()
                        .unavailable())
                .singleElement()
                .returns(exact, UnavailablePeer::instance)
                .returns("web1:/???" + "x".repeat(76), UnavailablePeer::name);
    }

    @Test
    void mountIsNotReplacedByOneThatOnlyLooksTheSame() {
        var other = new Session(2, "10.0.0.2", "/mnt/?", true, "/mnt/\udce8");
        list(0, new Session(1, "10.0.0.2", "/mnt/?", true, "/mnt/\udce9"), other);

        assertThat(list(0, new Session(1, "10.0.0.2", "/mnt/?", false, "/mnt/\udce9"), other)
                        .mounts()
                        .absent())
                .isOne();
    }
}
