"""Forwards Ethernet frames between two interfaces of this network namespace, with delay and loss.

slow-link.py INTERFACE INTERFACE DELAY_MILLIS LOST_PERCENT
Runs until it is killed. Replaces tc-netem(8) on kernels that lack it.
The lost frames are evenly spaced in each direction, so that no test depends on how many are lost in a row.
"""
import collections, contextlib, errno, os, pathlib, select, socket, sys, time

SOL_PACKET, PACKET_VNET_HDR, PACKET_OUTGOING, ETH_P_ALL = 263, 15, 4, 3  # linux/if_packet.h, linux/if_ether.h
SO_RCVBUFFORCE = 33  # asm-generic/socket.h
MAX_FRAME_BYTES = 70_000


def open_link(name):
    link = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
    # Frames between virtual interfaces have no checksums yet; the virtio header carries this information.
    link.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
    link.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 100 * MAX_FRAME_BYTES)
    link.bind((name, ETH_P_ALL))
    return link


@contextlib.contextmanager
def losing_frames_while_unplugged():
    try:
        yield
    except OSError as error:
        if error.errno not in (errno.ENETDOWN, errno.ENOBUFS, errno.ENXIO):
            raise


def raise_priority():
    """A real link does not wait for the CPU. At normal priority, this one would wait behind daemons at nice -19."""
    try:
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    except PermissionError:  # Containers often have no real-time budget.
        os.setpriority(os.PRIO_PROCESS, 0, -20)
        if (autogroup := pathlib.Path("/proc/self/autogroup")).exists():
            autogroup.write_text("-20")


raise_priority()
left, right = open_link(sys.argv[1]), open_link(sys.argv[2])
delay, lost_percent = float(sys.argv[3]) / 1000, int(sys.argv[4])
received = collections.Counter()
in_flight = collections.deque()
print("open", flush=True)
while True:
    wait = max(0, in_flight[0][0] - time.monotonic()) if in_flight else None
    for link in select.select([left, right], [], [], wait)[0]:
        with losing_frames_while_unplugged():
            frame, source = link.recvfrom(MAX_FRAME_BYTES)
            if source[2] == PACKET_OUTGOING:
                continue
            received[link] += 1
            if received[link] * lost_percent % 100 >= lost_percent:
                in_flight.append((time.monotonic() + delay, right if link is left else left, frame))
    while in_flight and in_flight[0][0] <= time.monotonic():
        _, link, frame = in_flight.popleft()
        with losing_frames_while_unplugged():
            link.send(frame)
