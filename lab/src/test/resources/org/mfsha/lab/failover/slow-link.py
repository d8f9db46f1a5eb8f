"""Forwards Ethernet frames between two interfaces of this network namespace, with delay and random loss.

slow-link.py INTERFACE INTERFACE DELAY_MILLIS LOST_PERCENT
Runs until it is killed. Replaces tc-netem(8) on kernels that lack it.
"""
import collections, random, select, socket, sys, time

SOL_PACKET, PACKET_VNET_HDR, PACKET_OUTGOING, ETH_P_ALL = 263, 15, 4, 3  # linux/if_packet.h, linux/if_ether.h
MAX_FRAME_BYTES = 70_000


def open_link(name):
    link = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
    # Frames between virtual interfaces have no checksums yet; the virtio header carries this information.
    link.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
    link.bind((name, ETH_P_ALL))
    return link


left, right = open_link(sys.argv[1]), open_link(sys.argv[2])
delay, loss_rate = int(sys.argv[3]) / 1000, int(sys.argv[4]) / 100
in_flight = collections.deque()
print("open", flush=True)
while True:
    wait = max(0, in_flight[0][0] - time.monotonic()) if in_flight else None
    for link in select.select([left, right], [], [], wait)[0]:
        frame, source = link.recvfrom(MAX_FRAME_BYTES)
        if source[2] != PACKET_OUTGOING and random.random() >= loss_rate:
            in_flight.append((time.monotonic() + delay, right if link is left else left, frame))
    while in_flight and in_flight[0][0] <= time.monotonic():
        _, link, frame = in_flight.popleft()
        link.send(frame)
