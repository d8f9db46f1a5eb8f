/* SPDX-License-Identifier: MIT */
/* The acknowledgement that a standby sends to the leader, and its authentication. */
#ifndef MFSHA_ACK_H
#define MFSHA_ACK_H

#include <endian.h>
#include <stdint.h>

/* An acknowledgement datagram from a standby to the leader. Both fields are big-endian. */
struct ack {
    uint64_t next; /* the standby has received all entries before this version */
    uint64_t mac;  /* SipHash-2-4 of next, with the key that the leader sent over an encrypted connection */
};

static inline uint64_t rotate_left(uint64_t value, int bits) {
    return value << bits | value >> (64 - bits);
}

static inline void sip_round(uint64_t v[4]) {
    v[0] += v[1];
    v[1] = rotate_left(v[1], 13) ^ v[0];
    v[0] = rotate_left(v[0], 32);
    v[2] += v[3];
    v[3] = rotate_left(v[3], 16) ^ v[2];
    v[0] += v[3];
    v[3] = rotate_left(v[3], 21) ^ v[0];
    v[2] += v[1];
    v[1] = rotate_left(v[1], 17) ^ v[2];
    v[2] = rotate_left(v[2], 32);
}

/* Returns the SipHash-2-4 (Aumasson and Bernstein, 2012) of an eight-byte message. */
static inline uint64_t siphash24(const uint64_t key[2], uint64_t message) {
    const uint64_t length = UINT64_C(8) << 56;
    uint64_t v[4] = {key[0] ^ UINT64_C(0x736f6d6570736575), key[1] ^ UINT64_C(0x646f72616e646f6d),
        key[0] ^ UINT64_C(0x6c7967656e657261), key[1] ^ UINT64_C(0x7465646279746573)};
    for (int block = 0; block < 2; block++) {
        uint64_t word = block == 0 ? message : length;
        v[3] ^= word;
        sip_round(v);
        sip_round(v);
        v[0] ^= word;
    }
    v[2] ^= 0xff;
    for (int i = 0; i < 4; i++) {
        sip_round(v);
    }
    return v[0] ^ v[1] ^ v[2] ^ v[3];
}

#endif
