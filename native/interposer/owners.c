/* SPDX-License-Identifier: MIT */
/*
 * Records who can own each chunk lock, which the entry WRITE(inode,index,...) does not say. mfsmaster writes that entry
 * after it has read the request, and before it offers the reply (matoclserv.c, matoclserv_fuse_write_chunk_common;
 * 3.0.117 to 4.59.2). The owner is therefore among the sessions that have an unanswered request for that position.
 *
 * A record that lacks the owner would let the next leader unlock a chunk during a write. A further session is safe, and
 * so is a missing record. The agent's own connections request no chunk locks.
 */
#include "interposer.h"

/* CLTOMA_FUSE_WRITE_CHUNK starts with id:32 inode:32 index:32. mfsmaster executes no shorter one. */
#define WRITE_REQUEST_BYTES (HEADER_BYTES + 12)

#define POSITION_BITS 12

/* Bounds the work for an entry, because clients choose their positions. */
#define MAX_VISITS 256

/* The listed requests of all clients, by the hash of their position. */
static struct write *writes_by_position[1 << POSITION_BITS];

/* The element any_write of each client that has unlisted requests. */
static struct write *writes_anywhere;

static struct write **list_of(uint64_t inode, uint64_t index) {
    return &writes_by_position[(inode << 32 | index) * UINT64_C(0x9e3779b97f4a7c15) >> (64 - POSITION_BITS)];
}

static void link_write(struct write **list, struct write *write) {
    write->next = *list;
    write->link = list;
    if (write->next != NULL) {
        write->next->link = &write->next;
    }
    *list = write;
}

static void unlink_write(struct write *write) {
    if (write->link != NULL) {
        *write->link = write->next;
        if (write->next != NULL) {
            write->next->link = write->link;
        }
        write->link = NULL;
    }
}

static struct write *find_write(struct client *client, uint32_t id) {
    for (struct write *write = client->writes; write < client->writes + MAX_WRITES; write++) {
        if (write->link != NULL && write->id == id) {
            return write;
        }
    }
    return NULL;
}

/*
 * Handles a request for a chunk lock whose last byte has arrived. It stays unlisted if the client's table is full, or
 * if an unanswered request has the same ID, because the next reply could then answer either.
 */
void owners_on_request(struct client *client, uint64_t length) {
    if (length < WRITE_REQUEST_BYTES) {
        return;
    }
    const uint8_t *fields = client->input + HEADER_BYTES;
    const uint32_t id = (uint32_t) decode(fields, 4);
    struct write *write = client->writes;
    while (write < client->writes + MAX_WRITES && write->link != NULL) {
        write++;
    }
    if (write < client->writes + MAX_WRITES && find_write(client, id) == NULL) {
        *write = (struct write) {.client = client,
            .id = id,
            .inode = (uint32_t) decode(fields + 4, 4),
            .index = (uint32_t) decode(fields + 8, 4)};
        link_write(list_of(write->inode, write->index), write);
    } else if (client->unlisted_writes++ == 0) {
        client->any_write = (struct write) {.client = client};
        link_write(&writes_anywhere, &client->any_write);
    }
}

/* Handles the reply to such a request. */
void owners_on_reply(struct client *client, uint32_t id) {
    struct write *write = find_write(client, id);
    if (write != NULL) {
        unlink_write(write);
    } else if (client->unlisted_writes > 0 && --client->unlisted_writes == 0) {
        unlink_write(&client->any_write);
    }
}

/* Forgets a client. mfsmaster has then dropped its waiting requests (matoclserv.c, matoclserv_beforedisconnect). */
void owners_on_close(struct client *client) {
    for (int i = 0; i < MAX_WRITES; i++) {
        unlink_write(&client->writes[i]);
    }
    unlink_write(&client->any_write);
}

/* Returns false if the client's session is uncertain, or if the record has no room for it. */
static bool add_owner(struct owners *owners, const struct client *client) {
    if (client->phase != REGISTERED) {
        return false;
    }
    for (uint32_t i = 0; i < owners->count; i++) {
        if (owners->sessions[i] == client->session) {
            return true;
        }
    }
    if (owners->count == MAX_OWNERS) {
        return false;
    }
    owners->sessions[owners->count++] = client->session;
    return true;
}

/* Handles mfsmaster's next entry. */
void owners_add_entry(const struct entry *entry) {
    if (strcmp(entry->operation, "WRITE") != 0) {
        return;
    }
    const uint64_t inode = entry->fields[0], index = entry->fields[1];
    struct owners owners = {0};
    int visits = 0;
    for (const struct write *write = *list_of(inode, index); write != NULL; write = write->next) {
        if (++visits > MAX_VISITS
            || (write->inode == inode && write->index == index && !add_owner(&owners, write->client))) {
            return;
        }
    }
    for (const struct write *write = writes_anywhere; write != NULL; write = write->next) {
        if (++visits > MAX_VISITS || !add_owner(&owners, write->client)) {
            return;
        }
    }
    if (owners.count > 0) {
        records_add_owners(entry, &owners);
    }
}
