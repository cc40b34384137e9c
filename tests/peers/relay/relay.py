"""Relays IPv4 packets between tun devices, with delay, loss and a limited rate.

Arguments: DEVICE=IP for each host. The relay creates the devices.
Each line of the input sets one direction: FROM_IP TO_IP DELAY_SECONDS LOSS BYTES_PER_SECOND.
The relay prints a line after its start and after each line of the input. It ends with its input.
"""

import contextlib
import fcntl
import heapq
import itertools
import math
import os
import random
import select
import socket
import struct
import sys
import time
from collections import defaultdict

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000

# Seconds of traffic that a limited link buffers. It drops further packets, as a router does.
BUFFER = 0.2


class Direction:
    delay, loss, rate = 0.0, 0.0, math.inf
    busy_until = 0.0

    def schedule(self, length):
        """Returns the arrival time of a packet, or None if it is lost."""
        now = time.monotonic()
        if random.random() < self.loss or self.busy_until > now + BUFFER:
            return None
        self.busy_until = max(self.busy_until, now) + length / self.rate
        return self.busy_until + self.delay


def create_device(name):
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN | IFF_NO_PI))
    return device


def main():
    hosts = (argument.split("=") for argument in sys.argv[1:])
    devices = {socket.inet_aton(ip): create_device(name) for name, ip in hosts}
    directions, in_transit, order = defaultdict(Direction), [], itertools.count()
    # Busy processors must not add to the delay.
    with contextlib.suppress(PermissionError):
        os.nice(-15)
    print("ready", flush=True)
    while True:
        wait = max(0, in_transit[0][0] - time.monotonic()) if in_transit else None
        for source in select.select([sys.stdin, *devices.values()], [], [], wait)[0]:
            if source is sys.stdin:
                words = sys.stdin.readline().split()
                if not words:
                    return
                direction = directions[socket.inet_aton(words[0]) + socket.inet_aton(words[1])]
                direction.delay, direction.loss, direction.rate = map(float, words[2:])
                print("set", flush=True)
                continue
            packet = os.read(source, 2048)
            if packet[0] >> 4 == 4 and packet[16:20] in devices:
                arrival = directions[packet[12:20]].schedule(len(packet))
                if arrival is not None:
                    heapq.heappush(in_transit, (arrival, next(order), packet))
        while in_transit and in_transit[0][0] <= time.monotonic():
            packet = heapq.heappop(in_transit)[2]
            os.write(devices[packet[16:20]], packet)


main()
