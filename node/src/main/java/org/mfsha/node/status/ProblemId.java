package org.mfsha.node.status;

import static org.mfsha.node.status.Impact.DATA_AT_RISK;
import static org.mfsha.node.status.Impact.MINOR;
import static org.mfsha.node.status.Impact.NONE;
import static org.mfsha.node.status.Impact.NO_FAILOVER;
import static org.mfsha.node.status.Impact.OUTAGE;
import static org.mfsha.node.status.Scope.DEGRADATION;
import static org.mfsha.node.status.Scope.DOCTOR;
import static org.mfsha.node.status.Scope.LOCAL;
import static org.mfsha.node.status.Scope.SHARED;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import org.mfsha.node.config.Guide;

/**
 * The table of all problems and of all findings of {@code mfsha doctor}. The status, the doctor, the health checks, the
 * metrics and the alerting rules take severity and scope only from here. Operators use the labels of these constants in
 * scripts, so a constant must not be renamed. {@code ProblemIdTest} generates {@code docs/reference/problems.md} from
 * the table.
 *
 * <p>Operators silence alerts by their ID. A condition that can lose data therefore never shares an ID with a harmless
 * one.
 */
public enum ProblemId {
    // Cluster and network
    NODE_UNREACHABLE(MINOR, LOCAL, Guide.HOST_DOWN, """
            This node has received no heartbeat from the named node for two seconds. That node cannot take over, and the
            cluster tolerates one failure less.

            Usual causes: The host is down or rebooting, its agent is stopped, or a firewall blocks port 9430
            (`AGENT_PORT`).
            """),
    LINK_FAILED(MINOR, LOCAL, Guide.NETWORKS, """
            The named node is unreachable at one of its addresses, but reachable through another network.

            Usual causes: A cable or a switch has failed, or port 9430 is not open in that network.

            Remedy: Check the cables, switches and firewalls between the two addresses in the message.
            """),
    MESSAGES_BLOCKED(NO_FAILOVER, LOCAL, Guide.FIREWALL, """
            The named node receives no heartbeats from other nodes, although this node hears both sides. The nodes
            cannot exchange votes, so the loss of another host can leave the cluster without a leader.

            Usual causes: A firewall admits only TCP to port 9430 (`AGENT_PORT`) of the named node, or admits only some
            nodes.

            Remedy: Open that port for UDP from all nodes.
            """),
    REPORT_MISSING(MINOR, LOCAL, Guide.FIREWALL, """
            The named node sends heartbeats, but this node has no complete and current list of its problems. If that
            node votes, the status does not count the cluster as redundant.

            Usual causes: A firewall admits only UDP to port 9430 (`AGENT_PORT`) of the named node, or its disk hangs.

            Remedy: Run `mfsha status` on the named node, and open its port 9430 for TCP and UDP from all nodes.
            """),
    RELEASE_INCOMPATIBLE(NO_FAILOVER, SHARED, Guide.UPGRADE, """
            The named node runs a release of mfsha that cannot form a cluster with this one. The two nodes neither vote
            for each other nor replicate. The problem remains after that node's agent has stopped, until it returns with
            this release or this agent restarts. Nodes of the other release do not list it.

            Usual causes: An upgrade has skipped a minor release.

            Remedy: Run `systemctl stop mfsha` on all nodes, [install](../guide/upgrade.md#upgrade-mfsha) the newer
            release on each, and then start the agents. Clients wait meanwhile.
            """),
    ELECTION_SETTINGS_MISMATCH(MINOR, LOCAL, Guide.PROBLEM_LIST, """
            `CANDIDATES`, `WITNESSES`, `ELECTION` or `LEASE_MILLIS` differ between this node and the named node. The two
            nodes ignore each other in elections, so a quorum is harder or impossible to reach.

            Usual causes: `mfsha.cfg` was edited on only one node, or only one agent has been restarted since.

            Remedy: Make these lines of `/etc/mfs/mfsha.cfg` identical on all nodes, and restart the agent whose
            settings were wrong.
            """),
    KEY_ROTATION_UNFINISHED(MINOR, LOCAL, Guide.CLUSTER_KEY, """
            `mfsha rotate-key start` was run on this node, but not `mfsha rotate-key finish`. The old cluster key still
            grants access to this node.

            Usual causes: A change of the key is in progress, or its last step was forgotten.
            """),
    KEY_MISMATCH(MINOR, LOCAL, Guide.PROBLEM_LIST, """
            This node drops the messages from the named address, because it cannot decrypt them.

            Usual causes: A node has generated its own key, or has missed a change of the key. Or the sender is a port
            scanner or a removed node.

            Remedy: If the sender is a node, either node can have the wrong key, so compare the fingerprints that
            `mfsha doctor` shows on all nodes. Copy `/etc/mfs/mfsha.key` to the node that differs, with mode 0600, and
            restart its agent. Otherwise [restrict access](../guide/networks.md#set-up-the-firewall) to `AGENT_PORT`.
            """),
    NO_VOTER_STATE(MINOR, LOCAL, Guide.REPLACE_HOST, """
            The node does not remember its votes, so it could vote twice in one election. The other nodes ignore it.

            Usual causes: The node is new, and waits for the other nodes or for `mfsha member add`. Or its `DATA_PATH`
            was lost, is not mounted, or was restored from a backup. Or two agents use its name.

            Remedy: Finish the setup of a new node. Otherwise see [Replace a host](../guide/nodes.md#replace-a-host).
            """),
    NODE_REMOVED(MINOR, LOCAL, Guide.ADD_NODE, """
            This node was removed from the cluster, but its agent is still running. The node neither votes nor takes
            over.

            Usual causes: `mfsha member remove` was run for this node.

            Remedy: Run `mfsha leave` on this node. To keep using it instead, run `mfsha member add` on another node.
            """),
    NODE_SUPERSEDED(MINOR, LOCAL, Guide.SECOND_SITE, """
            `mfsha force-new-cluster` was run on another node, and this node belongs to the old cluster. The node never
            votes or serves again. Its metadata is kept.

            Usual causes: This host has returned after it was considered permanently lost.

            Remedy: Set up the host as a new node; see [When the old site
            returns](../guide/second-site.md#when-the-old-site-returns).
            """),
    MEMBERSHIP_NOT_SAVED(MINOR, SHARED, Guide.PROBLEM_LIST, """
            The membership has changed, and the agent could not write it to `mfsha.cfg`. The agent uses the new
            membership, but the file shows the old one.

            Usual causes: `/etc/mfs` is full or read-only, or `mfsha.cfg` has an error.

            Remedy: Make the file writable. Set `CANDIDATES`, `WITNESSES` and `REMOTE_STANDBYS` in it to the nodes that
            `mfsha status` shows. The message has the exact lines.
            """),
    ADDRESSES_CHANGED(MINOR, SHARED, Guide.NETWORKS, """
            This node's addresses were changed, but its agent still listens on the old ones. Other nodes cannot reach
            this node at its new addresses.

            Usual causes: `mfsha member add` has given the node a new address, and the agent has not been restarted
            since.

            Remedy: [Restart the agent](../guide/maintenance.md#restart-only-a-service).
            """),
    VIRTUAL_IP_CONFLICT(OUTAGE, SHARED, Guide.CLIENTS_HANG, """
            Another cluster node has the virtual IP although it is not the leader, so clients may connect to the wrong
            host.

            Usual causes: The previous leader's container was killed or paused, or a host's boot configuration still has
            the virtual IP.
            """),
    FAILURE_DURING_PAUSE(NO_FAILOVER, LOCAL, Guide.PAUSE, """
            Failover is paused, and the leader is unreachable or cannot reach a quorum. No node takes over until the
            pause ends, and changes may not be replicated.

            Usual causes: The network work for which failover was paused, or a failure of the leader's host.
            """),
    MASTER_FAILED_DURING_PAUSE(OUTAGE, LOCAL, Guide.PAUSE, """
            Failover is paused, and the leader's mfsmaster has exited or hangs.

            Usual causes: mfsmaster has crashed or run out of memory, or its disk hangs.
            """),
    CHANGES_LOST(DATA_AT_RISK, LOCAL, Guide.LOST_CHANGES, """
            Changelog entries were lost in a takeover, or may have been. Changes that were acknowledged to clients may
            be missing. After seven days, MooseFS deletes their data. The problem is listed until you run `mfsha history
            --acknowledge` on this node.

            Usual causes: An operator forced a failover, all hosts lost power, or the leader's host failed while
            `SYNCHRONOUS` was `off`.
            """),
    APPENDS_AT_RISK(MINOR, LOCAL, Guide.LOST_CHANGES, """
            One mount has not come back after the latest takeover, or has not finished a write. Another mount has
            meanwhile appended to a file that both had open, such as a shared log. If the absent mount was appending
            too, the last data that it wrote may be missing. If it returns, that write fails with `EIO`, apart from
            [rare cases](../internals/rare-cases.md#appended-lines-overwrite-each-other) in which it overwrites newer
            data. This is reported for seven days, or until the next takeover.

            Usual causes: A client host failed, or lost its network, together with the leader. This is typical for a
            mount on the leader's own host.
            """),

    // Standbys and replication
    NO_HOT_STANDBY(NO_FAILOVER, LOCAL, Guide.REPAIR_STANDBY, """
            The cluster has a leader, but no node could take over if the leader failed now.

            Usual causes: The other candidate is rebooting, is still loading the metadata, or is in maintenance mode.

            Remedy: Look at the other candidate's row in `mfsha status`. If it is unreachable, start its host and agent.
            Otherwise see [standby-not-ready](#standby-not-ready).
            """),
    NO_SPARE_VOTE(NO_FAILOVER, LOCAL, Guide.HOST_DOWN, """
            The nodes that can vote are only just a majority. If any of them fails, the file system stops, even if there
            is a hot standby.

            Usual causes: One of three nodes is down or rebooting.

            Remedy: Start the missing node. If it will not return, [replace it](../guide/nodes.md#replace-a-host). If
            all nodes are reachable, correct their [election settings](#election-settings-mismatch), or add a third
            node.
            """),
    STANDBY_NOT_READY(MINOR, LOCAL, Guide.REPAIR_STANDBY, """
            The named candidate is reachable, but cannot take over.

            Usual causes: The candidate is loading the metadata after a start or a takeover, is in maintenance mode, or
            has an older MooseFS than the leader.
            """),
    REPLICATION_LAG(MINOR, SHARED, Guide.PROBLEM_LIST, """
            The named node is more than 10,000 changelog entries behind the leader. A takeover by that node takes
            longer, and more changes may be lost if the leader's host fails.

            The problem is also listed if a standby has needed 5 ms or more to acknowledge a change, on average over 10
            s. Changes wait for that time, and so do the reads that follow them. Occasional changes are not reported:
            some change must have been waiting for half of the 10 s.

            If another hot standby is four times as fast, the leader stops waiting for the slow one. The slow standby is
            then also listed as not ready. It becomes synchronous again a minute after its last slow period, or at once
            if the fast one fails.

            Usual causes: A burst of changes, such as the removal of a large tree. A standby that is overloaded or
            distant, or whose network loses packets.

            Remedy: If the problem persists, check that node's network, disk and CPU load.
            """),
    STANDBY_TRACKING_INCOMPLETE(MINOR, SHARED, Guide.PROBLEM_LIST, """
            The standby has all metadata, but has lost track of the clients' open files, sessions or locks. After a
            takeover, clients may lose their open files, or wait for up to two minutes. With too many file locks, the
            replica may have to be rebuilt.

            Usual causes: Clients hold a [very large number](../internals/rare-cases.md#memory-budget) of open files,
            sessions or locks, or MooseFS is newer than mfsha.

            Remedy: If the message names a newer MooseFS, upgrade mfsha. Otherwise find the client with the most open
            files (`mfscli -SMS`), and reduce their number. Then restart the standby's agent.
            """),
    STANDBY_SWAPPED(MINOR, SHARED, Guide.PROBLEM_LIST, """
            More than 32 MiB of the standby's mfsmaster are in swap space. A takeover stalls clients until they have
            been read back.

            Usual causes: Other programs on the host need the memory, and the kernel prefers to swap out the idle
            standby.

            Remedy: Set `LOCK_MEMORY = 1` in `mfsmaster.cfg`, or add memory. Then restart the agent.
            """),
    NOT_SYNCHRONOUS(MINOR, LOCAL, Guide.REPAIR_STANDBY, """
            `SYNCHRONOUS` is `on`, but no standby is in sync. New changes have no second copy. If the leader's host
            fails, no node takes over until that host returns, or until you force a failover.

            Usual causes: The standby is down, is restarting, or cannot keep up with the leader.

            Remedy: Start or repair a standby. Synchronous replication resumes automatically.
            """),
    CLIENTS_BLOCKED(OUTAGE, SHARED, Guide.PROBLEM_LIST, """
            The leader holds back its replies to clients. A mount that changes nothing may still be able to read.

            Usual causes: `SYNCHRONOUS` is `strict`, and the only standby is down. Rarely, the agent could not remove
            one of its own firewall rules, and keeps trying. Or the leader has lost a standby, and no quorum has
            confirmed its removal. The leader also keeps clients waiting [while a protection
            fails](../internals/recovery.md#when-a-protection-fails).

            Remedy: If the message names a cause on the leader, correct it. Otherwise start or repair a standby. To
            serve without one, set `SYNCHRONOUS = on` in the leader's `mfsha.cfg`, and run `mfsha reload` there. New
            changes then have no second copy until a standby is back.
            """),
    INTERPOSER_INACTIVE(MINOR, SHARED, Guide.PROBLEM_LIST, """
            The interposer, which is the library that mfsha loads into mfsmaster, does not work with the named node's
            mfsmaster. That node stores every change, but does not take over, because it could lose confirmed changes.

            If the message names the installed mfsmaster, the running one is older and still works. The node is then
            lost as a successor at the next restart of its mfsmaster or agent.

            The message names the cause, which the agent has found in its [self-test](readiness.md#the-interposer).

            Usual causes: The library is missing, `MASTER_PROGRAM` does not load it, or this build of mfsmaster is
            incompatible. The node's own `mfsha status` shows the whole message.

            Remedy: It depends on the cause in the message:

            - The library is missing or cannot be loaded: Reinstall mfsha. If AppArmor or SELinux confines mfsmaster,
              allow mfsmaster to load the library.
            - `MASTER_PROGRAM` is linked statically, or drops `LD_PRELOAD` or root's privileges: Set it to a dynamically
              linked mfsmaster that is not set-user-ID. A script must keep its environment, start mfsmaster as root, and
              end with `exec`. mfsmaster itself may still switch to `WORKING_USER`.
            - This build of mfsmaster fails with the library, or uses functions that the library does not intercept:
              Install a standard build of a [tested MooseFS version](platforms.md), or upgrade mfsha.

            Within a minute, a standby's agent starts a new mfsmaster, and the problem ends when that has loaded the
            metadata. If the problem remains, as it does after a change of `MASTER_PROGRAM`, [restart the
            agent](../guide/maintenance.md#restart-only-a-service). To return to plain MooseFS instead, run `mfsha leave
            --master`.
            """),
    INTERPOSER_UNVERIFIED(MINOR, SHARED, Guide.PROBLEM_LIST, """
            The [self-test](readiness.md#the-interposer) of the interposer had no result on the named node. A standby
            with that program stores every change, but does not take over until the test has passed.

            Usual causes: A firewall blocks connections to 127.0.0.1, or `/tmp` is full, so the self-test cannot run.

            Remedy: Correct the cause that the message names. The agent repeats the test. If the problem remains,
            restart the agent.
            """),

    // Degradations
    SLOW_DISK(MINOR, DEGRADATION, Guide.PROBLEM_LIST, """
            Persisting a vote on the named node takes more than half the election timeout. An election that needs this
            node's vote takes several attempts.

            Usual causes: `DATA_PATH` shares a disk with a chunkserver or a backup job, or is on slow network storage.

            Remedy: Put mfsha's `DATA_PATH` on a faster or less busy disk. Stop the agent, and move the whole directory,
            because a node with an empty one cannot vote.
            """),
    CLOCK_OFFSET(MINOR, DEGRADATION, Guide.PROBLEM_LIST, """
            The wall clock of the named node differs from that of most voters by more than 2 s. After a takeover by that
            node, MooseFS's locks and trash expire too early or too late.

            Usual causes: NTP is not running on that host, or cannot reach its servers.

            Remedy: Synchronize all hosts with NTP.
            """),
    CLIENT_PATH(NO_FAILOVER, DEGRADATION, Guide.FIREWALL, """
            The leader cannot exchange data with the named standby's client or chunkserver port. Clients and
            chunkservers may be unable to reach that node after a takeover.

            Usual causes: That node's firewall does not allow ports 9420 and 9421, or the hosts have different MTUs.

            Remedy: [Open these ports](../guide/networks.md#set-up-the-firewall) on that node, also for the other
            candidates, and compare the MTUs with `ip link`.
            """),
    VIRTUAL_IP_UNREACHABLE(OUTAGE, DEGRADATION, Guide.FIREWALL, """
            Another node gets no reply at a virtual IP on the leader, which [switches
            over](readiness.md#an-unreachable-leader) if it can.

            Usual causes: The leader's firewall blocks ports 9420 and 9421, or a routed virtual IP has not followed the
            leader.

            Remedy: Open the client and chunkserver ports in that node's firewall, also for the other candidates. For a
            routed virtual IP, check that the `leader start` hook has updated the route.
            """),
    CONFIG_WARNING(MINOR, DEGRADATION, Guide.CHANGE_SETTINGS, """
            The MooseFS configuration causes a warning on the named node. After a takeover by that node, mfsmaster may
            ignore a part of the configuration, such as an export. The message names the file and, if mfsmaster reports
            it, the line.

            Usual causes: `mfsexports.cfg` has a typing error, or names a user or group that this node has [never
            resolved](readiness.md#accounts-in-the-exports).

            Remedy: Create the missing account on that node, repair the directory service, or correct the file and run
            `mfsha apply`.
            """),

    // The leader
    MASTER_TERMINATED(MINOR, SHARED, Guide.PROBLEM_LIST, """
            The serving mfsmaster of the named node terminated by itself within the last day. Service was interrupted
            until a node took over. The failure may occur again.

            Usual causes: The host ran out of memory, the disk was full, mfsmaster was sent a signal, or it crashed
            because of a [defect in MooseFS](moosefs-defects.md).

            Remedy: On that node, read the end of `/var/lib/mfsha/run/mfsmaster-N.log`, and look for the OOM killer in
            `journalctl -k`. If mfsmaster could not fork for its hourly save, add memory or set
            `vm.overcommit_memory=1`. If its disk was full, free some space.
            """),
    LEADER_REPLACED(MINOR, LOCAL, Guide.FIREWALL, """
            The named node is avoided as a successor, because its virtual IP [was
            unreachable](readiness.md#an-unreachable-leader).

            Usual causes: That node's firewall blocks ports 9420 and 9421 at the virtual IP.

            Remedy: [Open these ports](../guide/networks.md#set-up-the-firewall) on that node.
            """),
    LEADER_PROBE_BLOCKED(MINOR, SHARED, Guide.FIREWALL, """
            A standby gets no reply at the virtual IP, but the named node does, so clients are probably served.

            Usual causes: The leader's firewall admits only the addresses of clients and chunkservers.

            Remedy: Let the candidates reach each other's client and chunkserver ports.
            """),
    MASTER_BUSY(OUTAGE, SHARED, Guide.PROBLEM_LIST, """
            mfsmaster is running, but has not replied for a long time.

            Usual causes: A snapshot or a recursive operation, such as `mfssetsclass -r`, on millions of files.

            Remedy: Wait until the request ends. mfsha fails over only after 200 times `MASTER_HANG_MILLIS` (10 minutes
            by default), because the client would repeat the request on the new master. Split snapshots and recursive
            operations on many files into smaller ones.
            """),
    MASTER_HUNG(OUTAGE, SHARED, Guide.PROBLEM_LIST, """
            mfsmaster does not reply, and no other node could serve sooner. The message states when it is restarted.
            While the disks of most nodes do not respond, it is not restarted at all.

            Usual causes: The leader's disk, or storage that all nodes share, does not respond. Or no standby is ready.
            A firewall that blocks TCP port 9430 between the nodes has the same effect.

            Remedy: Look for disk errors and blocked tasks with `journalctl -k` on all nodes, and repair the storage.
            Give each node its own disk. Start any standby that is down, so that it can take over, and open the port.
            """),
    ADDRESS_MISSING(OUTAGE, SHARED, Guide.PROBLEM_LIST, """
            The leader's host has lost its node address, or could not restore the virtual IP. mfsmaster is suspended
            until both addresses are present.

            Usual causes: The host's network was restarted, or a network manager or DHCP client has removed the address.

            Remedy: Check the addresses with `ip address`, and restore the host's own address. Do not add the virtual IP
            by hand, because mfsha restores it.
            """),
    LEADER_ISOLATED(OUTAGE, SHARED, Guide.PROBLEM_LIST, """
            The leader appears to be cut off from the client network, and no other node can take over.

            Usual causes: The leader's link or switch in the client network has failed.

            Remedy: Repair the leader's network, or make a standby ready. The leader then switches over automatically.
            """),
    NO_CHUNKSERVERS(OUTAGE, SHARED, Guide.PROBLEM_LIST, """
            None of the known chunkservers has been connected to the leader for 7 s. `/readyz` still succeeds, because
            an orchestrator may wait for it before it starts the chunkservers.

            Usual causes: The chunkservers are stopped, their `MASTER_HOST` is not the virtual IP, or a firewall blocks
            port 9420.

            Remedy: Start the chunkservers, and check that they can reach the chunkserver port at the virtual IP.
            """),
    LEADER_DISK_FULL(DATA_AT_RISK, SHARED, Guide.DISK_FULL, """
            The leader's disk is full, or its agent could not copy the entries of the changelog. The leader tries to
            switch over. When its preallocated space has run out, mfsmaster exits, and clients wait for a takeover.

            Usual causes: Another program's files have filled the file system of `DATA_PATH`.
            """),
    LEADER_LOG_INCOMPLETE(MINOR, SHARED, Guide.DISK_FULL, """
            The leader's agent could not write its own copy of some changelog entries. They exist only in mfsmaster's
            files and on the standbys, so a further failure can lose them, and this node's archive may lack them.

            Usual causes: The disk of `DATA_PATH` is full or has failed, or was full a short time ago.

            Remedy: Repair the disk or [free some space](../guide/troubleshooting.md#a-disk-is-full-or-has-failed), and
            keep the standbys running. The problem ends when a newer checkpoint has been archived.
            """),
    CHUNK_REPAIR_DISABLED(MINOR, SHARED, Guide.PROBLEM_LIST, """
            The leader could not enable MooseFS's chunk replication after the takeover. MooseFS therefore does not
            replace lost copies, and each further disk failure can lose data. The leader keeps trying.

            Usual causes: The agent cannot write mfsmaster's configuration, because `DATA_PATH` is full or read-only.

            Remedy: Make the directory writable, or run `mfsha switchover`.
            """),
    RECOVERY_PROXY_FAILED(MINOR, SHARED, Guide.PROBLEM_LIST, """
            The recovery proxy has closed the connection of a client, which had to reconnect. A request that was in
            progress may have been executed twice. The details name the first such session.

            Usual causes: The agent's limit of open files is [too low](../internals/recovery.md#many-mounts), or the
            proxy had an internal error.

            Remedy: Run `mfsha doctor` on the leader, and check the latest operations of that client. Report an internal
            error with the agent's log.
            """),
    DELETIONS_UNVERIFIED(MINOR, SHARED, Guide.PROBLEM_LIST, """
            The agent cannot check which [chunk deletions](../internals/recovery.md#commands-that-outlast-their-master)
            were still running at a takeover. mfsmaster may then count a copy that no longer exists, and delete a needed
            one.

            Usual causes: A firewall keeps the leader from port 9422 on a chunkserver, or a chunkserver's disk hangs.

            Remedy: Open port 9422 on the chunkservers to all candidates, and check their disks. Then restart the named
            chunkservers one at a time, so that they report their chunks again.
            """),
    COPIES_UNVERIFIED(MINOR, SHARED, Guide.PROBLEM_LIST, """
            The named chunkservers may have lost power, and the leader could not [compare their recently written
            copies](../internals/recovery.md#copies-after-a-power-failure) with others. Reads from them can return old
            data.

            Usual causes: Another chunkserver is down too, or a firewall keeps the leader from port 9422 on a
            chunkserver.

            Remedy: Start all chunkservers, and open port 9422 on them to all candidates. If the problem stays, restart
            the named chunkservers one at a time. The leader repairs their copies before they register.
            """),
    CHUNKSERVER_ADDRESS_MOVES(DATA_AT_RISK, SHARED, Guide.WRONG_DATA, """
            A chunkserver registers with a virtual IP as its address. Clients would send its data to the chunkserver on
            the leader's host, and its own copies would become wrong. mfsha therefore refuses it, and MooseFS treats it
            as absent. The problem ends within a minute of its last attempt.

            If the message states that the chunkserver *is registered*, the refusal has failed. Stop that chunkserver
            at once, and [compare the copies](../guide/damaged-files.md#a-file-returns-old-data-or-zeros).

            Usual causes: `CSSERV_LISTEN_HOST` is a virtual IP, or a name that resolves to one. The chunkserver runs on
            the leader, and lacks [`BIND_HOST`](../guide/networks.md#candidates-behind-routers). `REMAP_BITS` translates
            its address into a virtual IP.

            Remedy: Set `CSSERV_LISTEN_HOST = *` in its `mfschunkserver.cfg`, and restart it; a reload is not enough.
            `mfsha doctor` on a candidate names the line. If the chunkserver has run with that setting while mfsha did
            not refuse it, [compare the copies](../guide/damaged-files.md#a-file-returns-old-data-or-zeros).
            """),
    CHUNKSERVERS_DISCONNECTED(MINOR, SHARED, Guide.HOST_DOWN, """
            The named chunkservers are not connected, or have no working disk. The problem is listed at once if chunks
            depend on them. Otherwise it is listed after 15 s, unless they are in MooseFS's maintenance mode.

            Usual causes: The chunkserver or its host is down, its `MASTER_HOST` is not the virtual IP, or it was
            retired.
            """),
    CHUNKS_MISSING(DATA_AT_RISK, SHARED, Guide.UNREADABLE_FILE, """
            Some chunks have no valid copy, so reads and writes of them wait. The cluster does not count as redundant
            until they have returned, or until their files are repaired or removed from the trash. `mfscli -SMF` lists
            the files.

            Usual causes: A chunkserver is down, or disks have failed. The metadata was rolled back to a time before
            these chunks were changed. Or a takeover could not ask all chunkservers about the [writes that were in
            progress](../internals/recovery.md#commands-that-never-arrived), because a firewall keeps the leader from
            their port 9422.
            """),
    CHUNKS_ENDANGERED(NO_FAILOVER, SHARED, Guide.HOST_DOWN, """
            Some chunks that should survive the loss of a host depend on one. If it stops, their files wait until it
            returns.

            Usual causes: A chunkserver is down. Or it has just returned, and MooseFS needs a minute or more to
            replace its outdated copies. If a class adds the second copy later, its chunks are reported only while a
            chunkserver is absent, and during the repair afterwards.

            The problem is also listed if a host has several chunkservers, and a storage class lets MooseFS put all
            copies of a chunk there, or more erasure-coded parts than the class has checksums. After a correction, it
            remains until MooseFS has moved the existing chunks.

            Remedy: Start the named chunkservers, and stop no other one until the problem has ended. If the message
            names a storage class, follow its advice. Otherwise wait.
            """),
    PLACEMENT_UNKNOWN(MINOR, SHARED, Guide.PROBLEM_LIST, """
            A host has several chunkservers, and the leader cannot find out whether chunks depend on that host. The
            cluster does not count as redundant, and `mfsha step-down` refuses to restart such a host.

            Usual causes: `mfsexports.cfg` has only subdirectories, mfsmaster has not replied, or its version is a
            MooseFS 4 before 4.57.

            Remedy: Follow the message. The leader tries again every ten seconds.
            """),
    SEPARATION_OVERRIDDEN(MINOR, SHARED, Guide.PROBLEM_LIST, """
            A storage class separates its copies by labels or by racks, but `CHUNKS_UNIQUE_MODE` replaces the separation
            of every class. All copies of a chunk can therefore be in one room or rack.

            Usual causes: The setting was added to keep copies on different hosts, as mfsha 0.7.0 advised.

            Remedy: Append `/[IP]` or `/[RACK]` to the classes that have no separation. Then remove the setting from
            `mfsmaster.cfg`, and run `mfsha apply`.
            """),
    PLACEHOLDERS_MISSING(MINOR, SHARED, Guide.PROBLEM_LIST, """
            The leader could not register or remove one of its [placeholder
            chunkservers](../guide/monitoring.md#placeholder-chunkservers). If one is missing and a chunkserver stops,
            mfsmaster may accept outdated copies, and files would return old data. The leader keeps trying, and
            switches over if it can. After a takeover, clients wait until the placeholders are registered.

            Usual causes: The leader's firewall blocks connections from its own host to port 9420. Or this release of
            mfsha does not support your version of MooseFS.

            Remedy: Let the firewall accept all traffic on the loopback interface, or upgrade mfsha. Until then, stop no
            chunkserver while the status lists `chunks-endangered`.
            """),
    PLACEHOLDERS_INTERFERE(MINOR, SHARED, Guide.PROBLEM_LIST, """
            The [placeholder chunkservers](../guide/monitoring.md#placeholder-chunkservers) may keep MooseFS from some
            of its work. The leader does not remove them yet, because outdated copies could then become current. The
            message names one of two effects:

            - A disk that is marked for removal is not emptied. This concerns chunks that have a copy on every
              chunkserver.
            - Chunks are not repaired, and a write to a file that several mounts share waits for 30 s. This concerns
              storage classes with labels or a separation, and sites with `CHUNKS_UNIQUE_MODE`.

            Usual causes: A chunkserver is absent while some chunks are missing, or MooseFS is still repairing chunks
            after its return.

            Remedy: Start any absent chunkserver. The problem also ends when the repair has finished. Otherwise:

            - If a disk is not emptied, remove an absent chunkserver from MooseFS's list only if it will never return.
              If a storage class asks for labels that too few chunkservers have, change it.
            - If chunks are not repaired although all chunkservers are connected, lower the goals that exceed their
              number.
            """),
    CHUNKS_REVERTED(DATA_AT_RISK, LOCAL, Guide.LOST_CHANGES, """
            mfsmaster found no current copy of some chunks, and has declared outdated copies current. Their files may
            have lost confirmed writes. The problem is listed until you run `mfsha history --acknowledge` on this node.
            It is not detected if `SYSLOG_MIN_LEVEL` hides mfsmaster's warnings.

            Usual causes: [The chunkserver with the current copies was
            absent](../internals/rare-cases.md#data-is-reverted-after-two-hosts-restart-in-turn). Or a fault interrupted
            the start of a write, in which case nothing is lost. If the leader can prove that from the changelog, the
            problem disappears again, usually within seconds. With MooseFS 3, it cannot.
            """),
    CHUNKSERVERS_UNREACHABLE(MINOR, SHARED, Guide.FIREWALL, """
            The named candidate cannot connect to the chunkservers. At a takeover, it could not ask them about the
            previous leader's unfinished commands. A file with a snapshot can then [lose a
            chunk](../internals/rare-cases.md#file-contents-are-lost-or-wrong).

            Usual causes: A firewall admits only clients to the chunkservers, or they listen only in a network without
            the candidates.

            Remedy: Let every candidate reach each chunkserver's `CSSERV_LISTEN_PORT`, by default 9422. `mfsha doctor`
            on that candidate lists those that it cannot reach.
            """),
    REPLIES_LOST(MINOR, SHARED, Guide.PROBLEM_LIST, """
            Clients have missed replies while mfsmaster was blocked. Their writes hang, and mfsha ends this with a
            switchover as soon as a standby is ready.

            Usual causes: Replies have waited for a standby for more than 35 s, or mfsmaster has hung for more than 8 s,
            and no standby is ready.

            Remedy: Start the standby. Otherwise the writes continue after up to three minutes.
            """),
    HOSTS_NOT_RECONNECTED(MINOR, SHARED, Guide.PROBLEM_LIST, """
            Some clients have not reconnected within 15 s of the takeover, and cannot use the file system. A host is
            listed until it reconnects, or for an hour. The list can include a host that only ran a monitoring tool at
            the time of the takeover.

            Usual causes: The hosts failed together with the previous leader, or the new leader's firewall or exports
            refuse them.

            Remedy: Check that the hosts are up, that they can reach the virtual IP on the new leader, and that the
            exports admit them.
            """),
    METALOGGER_STALLED(MINOR, SHARED, Guide.PROBLEM_LIST, """
            A metalogger that has received changes before has not been up to date for a minute, so its backup grows old.
            The failover does not depend on it.

            Usual causes: The metalogger, its host or its network is down. Or it was reloaded, which
            [stalls it](moosefs-defects.md#metaloggers). Or it is downloading the metadata over a slow link.

            Remedy: Check its host and its network, and run `systemctl restart moosefs-metalogger` there. If it is
            retired, remove its address from `METALOGGERS`. A metalogger that this setting does not name by its own
            address is forgotten after seven days.
            """),
    ABSENT_MOUNT_HOLDS_LOCKS(MINOR, SHARED, Guide.MOVE_SERVICE, """
            A mount has been disconnected for several seconds, and holds a `flock` or a POSIX lock. mfsmaster keeps
            these locks for a day (`SESSION_SUSTAIN_TIME`), so a virtual machine or a database that needs them cannot
            start on any host. mfsha cannot know whether the mount's host is off, or only cut off.

            Usual causes: A host has failed, or has lost its network. A host without an agent has rebooted, or its
            mfsmount was killed.

            Remedy: If the host is off, [evict it](../guide/troubleshooting.md#move-a-service-from-a-failed-host).
            If it is only cut off, restore its network.
            """),
    EVICTED_MOUNT_RETURNED(MINOR, SHARED, Guide.MOVE_SERVICE, """
            A mount tries to reconnect after `mfsha evict` has released its locks. Its programs are still running, and
            other programs may have these locks now. The leader therefore keeps refusing the mount. Its file operations
            hang, and fail after some minutes. New mounts on that host work.

            Usual causes: The evicted host was only cut off from the network, or was a paused virtual machine.

            Remedy: On that host, disable the services that have moved, and reboot.
            """),
    MOUNTS_REFUSED(MINOR, SHARED, Guide.PROBLEM_LIST, """
            The named mounts try to reconnect, and mfsmaster rejects them. Their programs wait, and get `EIO` after
            about two minutes. A new mount that is rejected is not listed, because `mfsmount` reports that itself.

            Usual causes: `mfsexports.cfg` no longer admits their address, directory or password.

            Remedy: Correct `mfsexports.cfg`, and run `mfsha apply`. If the change is intended, unmount the file system
            on these hosts.
            """),
    ALL_MOUNTS_REFUSED(OUTAGE, SHARED, Guide.PROBLEM_LIST, """
            Like [mounts-refused](#mounts-refused), but no mount is connected.

            Usual causes: A typing error in `mfsexports.cfg`.

            Remedy: Correct `mfsexports.cfg`, and run `mfsha apply`. The mounts reconnect by themselves.
            """),

    // Disks, verification and the archive
    DISK_FAILED(NO_FAILOVER, SHARED, Guide.DISK_FULL, """
            A write to `DATA_PATH` has failed or is blocked. This node can neither vote nor take over.

            Usual causes: The disk has failed, is full, or was remounted read-only after an error.
            """),
    DISK_SPACE_LOW(MINOR, SHARED, Guide.DISK_FULL, """
            Little disk space is left in `DATA_PATH`. On a full disk, a standby cannot replicate, and a leader has to
            switch over. The archive has already given up all older files that it may delete.

            Usual causes: Another program uses the same disk, or the metadata has grown.
            """),
    LOST_TOO_LARGE(MINOR, SHARED, Guide.PROBLEM_LIST, """
            `DATA_PATH/lost` exceeds 256 MiB. It has the lists of lost changes, which mfsha never deletes, because they
            may be the only copy.

            Usual causes: Many takeovers were forced, or `SYNCHRONOUS` is `off`. Or the agent has moved a history file
            there that was too large to read.

            Remedy: Look at each `epoch-N.jsonl` with `mfsha history --lost N`. Move or delete the files that you no
            longer need.
            """),
    EMERGENCY_METADATA(MINOR, SHARED, Guide.PROBLEM_LIST, """
            mfsmaster could not save its metadata to its data directory and wrote it elsewhere. mfsha does not need the
            file. At most five files are listed.

            Usual causes: The disk was full during an hourly save. Any user can also create a file with that name in
            `/tmp`.

            Remedy: Free space in `DATA_PATH`, wait until there is a hot standby, then delete the file.
            """),
    REPLICA_DIFFERS(DATA_AT_RISK, SHARED, Guide.REPAIR_STANDBY, """
            The latest verification found that this node's replica differed from the leader's metadata. The replica was
            quarantined, and a new one is built.

            Usual causes: Faulty memory or a faulty disk, manual changes in `DATA_PATH`, or a [defect in
            MooseFS](moosefs-defects.md#entries-that-replay-to-a-different-state).
            """),
    VERIFICATION_FAILED(MINOR, SHARED, Guide.REPAIR_STANDBY, """
            The verification of this node's replica has failed, or has been skipped for a long time. A corrupt replica
            would not be detected.

            Usual causes: The node lacks the [memory or the disk space](platforms.md#memory-and-disk) for an additional
            mfsmaster, or the candidates run different MooseFS versions.

            Remedy: Add memory or disk space, or complete the upgrade of MooseFS. Then run `mfsha verify`.
            """),
    ARCHIVE_FAILED(MINOR, SHARED, Guide.PROBLEM_LIST, """
            Some points in time cannot be restored from this node's archive. The other candidates have their own
            archives.

            Usual causes: The disk is full, or a file is corrupt. Rarely, the node has quarantined its replica while it
            was archiving it. The problem then ends by itself when the node is a hot standby again.

            Remedy: [Free some space](../guide/troubleshooting.md#a-disk-is-full-or-has-failed). For a corrupt file, run
            `mfsha archive verify`, and check the disk. If the message names a quarantined directory, delete it unless
            you need its changelogs.
            """),
    ARCHIVE_TOO_LARGE(MINOR, SHARED, Guide.PROBLEM_LIST, """
            The archive exceeds `ARCHIVE_MAX_SIZE`, and nothing more may be deleted from it. The newest metadata can
            still be restored.

            Usual causes: One checkpoint with its changelog is larger than the limit.

            Remedy: Increase `ARCHIVE_MAX_SIZE`.
            """),
    BACKUP_OVERDUE(MINOR, LOCAL, Guide.BACK_UP, """
            The newest run of `mfsha backup` that any node reports is more than 26 hours old. A cluster that has never
            made a backup does not list this.

            Usual causes: The job fails, or its host is down. The backup was made once by hand, and no job repeats it.

            Remedy: Read `journalctl -u mfsha-backup`, or [enable the timer](../guide/backup.md#back-up-the-metadata).
            If you now make backups in another way, delete the file `last-backup` in each node's `DATA_PATH`.
            """),
    OUTDATED_FILES(MINOR, SHARED, Guide.PROBLEM_LIST, """
            The agent could not rename the outdated metadata in MooseFS's own directory, so backup jobs may copy it.

            Usual causes: A plain mfsmaster is running in `/var/lib/mfs`, or that directory is read-only.

            Remedy: Stop that mfsmaster, or make the directory writable. If any client has used that mfsmaster, its
            changes are not in the cluster's metadata, so keep its files. The agent retries automatically.
            """),

    // Configuration and the agent
    CONFIG_PROBLEM(MINOR, LOCAL, Guide.CHANGE_SETTINGS, """
            A setting of mfsha or MooseFS is inadvisable, or is ignored.

            Usual causes: A manual edit. For example, a port was changed while the agent was running.

            Remedy: Run `mfsha doctor`, which prints the file and a better value. For a port, see [Use other
            ports](../guide/networks.md#use-other-ports).
            """),
    CONFIG_ERROR(NO_FAILOVER, SHARED, Guide.CHANGE_SETTINGS, """
            A configuration file is unreadable or invalid, so a restart or a takeover would fail. Or the cluster has too
            few voters.

            Usual causes: A misspelled key or an invalid value, or a cluster of two nodes without a witness.

            Remedy: Do not restart the agent yet. Run `mfsha doctor`, which prints each error, and correct it. With two
            nodes, [add a witness](../guide/nodes.md#add-or-remove-a-node).
            """),
    START_BLOCKED(NO_FAILOVER, SHARED, Guide.PROBLEM_LIST, """
            The agent works, but it or its mfsmaster would fail at the next start. `mfsha step-down` fails on this node.
            The agent checks this once a minute.

            Usual causes: `DATA_PATH` has no free space or inodes, the package `nftables` was removed, the key file or a
            state file is damaged, or the nodes in `mfsha.cfg` were edited by hand.

            Remedy: Do not restart the agent yet. Correct the cause that the message names. If only a reboot can do
            that, first run `mfsha switchover` if this node is the leader.
            """),
    CONFIG_NOT_APPLIED(MINOR, LOCAL, Guide.CHANGE_SETTINGS, """
            A MooseFS configuration file or a [cluster-wide key](../guide/change-settings.md#settings-that-need-more)
            differs from the active configuration, or between the nodes. An edited MooseFS file has no effect on any
            node. With different keys, the cluster may behave differently after a takeover.

            Usual causes: A file was edited or the ID of an [account in the
            exports](readiness.md#accounts-in-the-exports) has changed, and `mfsha apply` was not run.

            Remedy: Run `mfsha apply` on a candidate with the correct files, or revert the edit. Paths, addresses and
            ports take effect only when you restart the agent.
            """),
    ACCOUNT_UNRESOLVED(MINOR, SHARED, Guide.CHANGE_SETTINGS, """
            The named node cannot look up a user or group that `mfsexports.cfg` names. Clients are not affected, because
            the exports [keep the last known IDs](readiness.md#accounts-in-the-exports).

            Usual causes: A directory service such as LDAP is down or slow, the account was deleted, or it exists only
            on other nodes.

            Remedy: Run `getent passwd NAME` or `getent group NAME` on that node, and repair the directory service. If
            the account was deleted, remove it from `mfsexports.cfg` and run `mfsha apply`.
            """),
    MOOSEFS_UPGRADE(MINOR, LOCAL, Guide.UPGRADE, """
            The candidates run different MooseFS versions. Once an upgraded node has become the leader, the older
            version [may be unable](readiness.md#moosefs-versions) to take over.

            Usual causes: An upgrade is in progress, or an automatic update has upgraded only one host.
            """),
    /** Also stands for an unknown ID, which only an agent of another release than the installed one can list. */
    @JsonEnumDefaultValue
    AGENT_OUTDATED(MINOR, LOCAL, Guide.UPGRADE, """
            The mfsha installation has changed, but this agent still runs the old version.

            Usual causes: The package was upgraded while the cluster could not do without this node.
            """),
    HOOK_FAILED(MINOR, SHARED, Guide.HOOKS, """
            A hook fails, or is ignored. Its service may not match this node's role. If the hook could veto an
            operation, that operation is refused.

            Usual causes: The hook exits with a nonzero status, exceeds `HOOK_TIMEOUT_SECONDS`, or needs something that
            the [sandbox](../../SECURITY.md#the-systemd-sandbox) forbids. It is ignored if it is not executable, if
            another user than root could replace it, or if the [name of its directory](manual.md#hooks) is misspelled.

            Remedy: Correct what the message names. `journalctl -u mfsha` shows the hook's output.
            """),
    CHECK_FAILED(MINOR, SHARED, Guide.PROBLEM_LIST, """
            A check could not run, so the problems that it would find are not listed.

            Usual causes: mfsmaster could not be started to validate the configuration, for example because `/tmp` is
            full, or it does not respond at the virtual IP.

            Remedy: Check that `mfsmaster -v` works and that `/tmp` has free space. If mfsmaster does not respond, solve
            the other listed problems first. Then run `mfsha doctor` as root.
            """),
    LOG_BLOCKED(MINOR, SHARED, Guide.REPORT_A_BUG, """
            The agent has been unable to write to its log for ten seconds. It continues to work, and can take over. It
            keeps about 1 MiB of messages, and drops later ones.

            Usual causes: journald hangs on its disk, or the log driver of a container waits for a remote server.
            """),
    HTTP_UNAVAILABLE(MINOR, SHARED, Guide.PROBLEM_LIST, """
            The agent cannot listen on its HTTP port, so it has no status page, health checks or metrics.

            Usual causes: Another program, or the agent of another file system, uses port 9431.

            Remedy: Find the program with `ss -ltnp 'sport = 9431'` and stop it, or change `HTTP_PORT` and restart the
            agent.
            """),
    TASK_FAILED(MINOR, SHARED, Guide.REPORT_A_BUG, """
            A background task of the leader has failed, and is being retried. No data is at risk. The message names the
            task.

            Usual causes: `DATA_PATH` is full, `nft` fails, or MooseFS is [newer than
            mfsha](platforms.md#moosefs-versions).

            Remedy: Check `df /var/lib/mfsha`, and wait for a minute. If the problem remains, report it.
            """),
    INTERNAL_ERROR(MINOR, SHARED, Guide.REPORT_A_BUG, """
            A thread of the named node's agent has failed unexpectedly. If the thread protects data, for example against
            outdated chunk copies, that protection may have ended. The problem is listed until the agent is restarted.

            Usual causes: A defect in mfsha.
            """),

    // Findings of the doctor: critical
    NO_LEADER(OUTAGE, DOCTOR, Guide.NO_LEADER),
    UNMANAGED_MASTER(DATA_AT_RISK, DOCTOR, Guide.ADOPT),
    VOTER_STATE_VOLATILE(DATA_AT_RISK, DOCTOR, Guide.QUICK_START),
    AGENT_NOT_RESPONDING(NO_FAILOVER, DOCTOR, Guide.HOST_DOWN),
    PORT_IN_USE(NO_FAILOVER, DOCTOR, Guide.FIREWALL),
    HOST_UNSUPPORTED(NO_FAILOVER, DOCTOR, Guide.QUICK_START),
    HOST_TOO_SMALL(NO_FAILOVER, DOCTOR, Guide.QUICK_START),
    MOOSEFS_OUTDATED(NO_FAILOVER, DOCTOR, Guide.UPGRADE),

    // Findings of the doctor: warnings
    BOOT_CONFIG(MINOR, DOCTOR, Guide.QUICK_START),
    RESOURCES_LOW(MINOR, DOCTOR, Guide.QUICK_START),
    CHUNKSERVERS_NEWER(MINOR, DOCTOR, Guide.UPGRADE),
    WRONG_ADDRESS(MINOR, DOCTOR, Guide.SETUP),
    NOT_EXPORTED(MINOR, DOCTOR, Guide.CHANGE_SETTINGS),
    NO_LEADER_YET(MINOR, DOCTOR, Guide.QUICK_START),
    PATH_UNPROTECTED(MINOR, DOCTOR, Guide.QUICK_START),
    MOUNT_AT_BOOT(MINOR, DOCTOR, Guide.START_AT_BOOT),
    SERVICE_BEFORE_MOUNT(MINOR, DOCTOR, Guide.START_AT_BOOT),
    SINGLE_COPY(MINOR, DOCTOR, Guide.QUICK_START),

    // Findings of the doctor: notes
    AGENT_NOT_STARTED(NONE, DOCTOR, Guide.QUICK_START),
    CHUNKSERVER_FSYNC(NONE, DOCTOR, Guide.SETUP),
    COLD_START(NONE, DOCTOR, Guide.SHUT_DOWN),
    METADATA_NOT_SAVED(NONE, DOCTOR, Guide.REPORT_A_BUG),
    MOOSEFS_UNTESTED(NONE, DOCTOR, Guide.UPGRADE),
    PAUSABLE_CLOCK(NONE, DOCTOR, Guide.PROXMOX),
    PEERS_OLDER(NONE, DOCTOR, Guide.UPGRADE);

    private final Impact impact;
    private final Scope scope;
    private final Guide guide;
    private final String description;

    /** Creates a finding of the doctor. The manual shows an example of it instead of a description. */
    ProblemId(Impact impact, Scope scope, Guide guide) {
        this(impact, scope, guide, "");
    }

    ProblemId(Impact impact, Scope scope, Guide guide, String description) {
        this.impact = impact;
        this.scope = scope;
        this.guide = guide;
        this.description = description;
    }

    /** Returns the effect on the clients. */
    public Impact impact() {
        return impact;
    }

    /** Returns the severity, which is the same in all outputs. */
    public Severity severity() {
        return impact.severity();
    }

    /** Returns where the problem is listed. */
    public Scope scope() {
        return scope;
    }

    /**
     * Returns the entry in the list of problems, in Markdown. It states the meaning, followed by a paragraph that
     * starts with "Usual causes:". One that starts with "Remedy:" has only what the {@link #guide} does not state.
     */
    String description() {
        return description;
    }

    /** Returns the page that has the procedure for the remedy. */
    public Guide guide() {
        return guide;
    }

    /** Returns the heading to read in the page of {@link #guide}, or an empty string for the whole page. */
    public String guideSection() {
        return guide == Guide.PROBLEM_LIST ? label() : guide.section();
    }

    /** Formats the installed page and its section for a message. */
    public String guideReference() {
        return guide.reference(guideSection());
    }

    /**
     * Returns the problem to list for a node that has a degradation with this cause. A leader that was replaced for
     * being unreachable keeps the cause {@link #VIRTUAL_IP_UNREACHABLE}, so that it does not take over again. That no
     * longer affects clients, so it is listed as {@link #LEADER_REPLACED}.
     */
    public ProblemId onNode(boolean isLeader) {
        return this == VIRTUAL_IP_UNREACHABLE && !isLeader ? LEADER_REPLACED : this;
    }

    /** Returns the external form of this ID, for example {@code node-unreachable}. */
    public String label() {
        return RecordJson.label(this);
    }

    /** Returns a problem of this kind; {@link Problem} describes the parameters. */
    public Problem problem(String subject, String summary, String remedy) {
        return new Problem(this, subject, summary, "", remedy);
    }

    /** Like {@link #problem(String, String, String)}, with an explanation. */
    public Problem problem(String subject, String summary, String detail, String remedy) {
        return new Problem(this, subject, summary, detail, remedy);
    }

    /** Returns a problem whose subject is the host that has detected it. */
    public Problem local(String summary, String remedy) {
        return local(summary, "", remedy);
    }

    /** Like {@link #local(String, String)}, with an explanation. */
    public Problem local(String summary, String detail, String remedy) {
        return new Problem(this, Problem.THIS_HOST, summary, detail, remedy);
    }
}
