/* SPDX-License-Identifier: MIT */
/*
 * Determines the last changelog entry that can have changed the reply to a query. docs/internals/interposer.md explains
 * the idea. The rules follow from filesystem.c and matoclserv.c, 3.0.117 to 4.59.2.
 *
 * Each entry stores its version under the keys of what it changes, and a reply waits for the highest version under the
 * keys of what it shows. The table does not store the keys, so a collision only makes a reply wait for longer. An entry
 * or a reply that these rules do not cover makes everything wait.
 */
#include "interposer.h"

#define TABLE_BITS 16

/* A session addresses the directory that it has mounted by this number, so it can stand for any directory. */
#define MOUNT_ROOT 1

#define STATUS_ENOENT 3
#define STATUS_ENOATTR 38

#define CTIME_OFFSET 19 /* in the attributes */
#define LOCATION_BYTES 14

/* The flags of the requests that only read: OPEN_READ, OPEN_AFTER_CREATE and OPEN_CACHE_CLEARED; MODE_MASK_R and X. */
#define READING_OPEN_FLAGS 0x15
#define READING_ACCESS_FLAGS 0x05

/* GETDIR_FLAG_WITHATTR, and that flag together with GETDIR_FLAG_ADDTOCACHE. */
#define WITH_ATTRIBUTES 0x01
#define LISTING_FLAGS 0x03

enum key {
    INODE,       /* anything about an inode, including the names in a directory */
    PERMISSIONS, /* who may search a directory */
    CHUNK,       /* the version and the lock of a chunk */
    OPENED,      /* the sessions that have an inode open */
    CHANGED_AT,  /* some inode got this ctime */
    REPLACED_AT, /* an inode that a rename has replaced may have got this ctime */
    ANY_ACL,     /* an ACL, whose change need not set the ctime */
};

/*
 * The entries with a known effect. The pattern has one letter for each argument, and one more for the result:
 *
 *   i  an inode that changes                          p  an inode whose permissions may change too
 *   a  like p, for an entry that sets an ACL          r  like p, for the inode that a rename moves; 0 is an exchange
 *   c  a chunk that changes                           =  must equal the first argument
 *   t  the ctime of the inode                         -  irrelevant
 *
 * A rename to another directory does not match, because it can move a whole tree into an export.
 */
static const struct {
    const char *operation, *pattern;
} EFFECTS[] = {{"CREATE", "i-------i"}, {"UNLINK", "i-i"}, {"WRITE", "i---c"}, {"UNLOCK", "c-"}, {"LENGTH", "i---"},
    {"ATTR", "p--------"}, {"AMTIME", "i--t-"}, {"MOVE", "i-=--r"}, {"MOVE", "i-=-r"}, {"SYMLINK", "i----i"},
    {"LINK", "ii--"}, {"TRUNC", "i-c"}, {"SETXATTR", "i----"}, {"SETACL", "a-----------"}, {"SETVERSION", "c--"},
    {"CHUNKADD", "c---"}, {"CHUNKDEL", "c--"}, {"PURGE", "i-"}, {"EMPTYTRASH", "--"}, {"EMPTYSUSTAINED", "--"}};

/*
 * The entries that change no reply to a query, apart from an access time. SESCHANGED gives a session its current
 * export, like SESADD, and the reply to that registration waits. CSDBOP changes the list of known chunkservers, whereas
 * a reply shows the connected ones, which are not replicated (csdb.c). Any client can cause both.
 */
static const char *const INVISIBLE[] = {"ACCESS", "RELEASE", "FLOCK", "POSIXLOCK", "SESADD", "SESDEL", "SESCONNECTED",
    "SESDISCONNECTED", "SESCHANGED", "CSDBOP", "FREEINODES", "IDLE"};

static int64_t versions[1 << TABLE_BITS];

/* The version for which all queries wait. */
static int64_t barrier;

/* The version after the last entry that any query can show. */
static int64_t last_change;

static int64_t *version_of(enum key key, uint64_t number) {
    return &versions[(number + ((uint64_t) key << 40)) * UINT64_C(0x9e3779b97f4a7c15) >> (64 - TABLE_BITS)];
}

static void raise_version(enum key key, uint64_t number, int64_t version) {
    *version_of(key, number) = later(*version_of(key, number), version);
}

/* Applies one letter of a pattern, and returns whether the field matches it. */
static bool apply_field(const struct entry *entry, char letter, uint64_t value) {
    const int64_t end = entry->version + 1;
    switch (letter) {
    case '-':
        return true;
    case '=':
        return value == entry->fields[0];
    case 'c':
        raise_version(CHUNK, value, end);
        return value != NO_NUMBER;
    case 't':
        raise_version(CHANGED_AT, value, end);
        return value != NO_NUMBER;
    case 'a':
        raise_version(ANY_ACL, 0, end);
        break;
    case 'r':
        raise_version(REPLACED_AT, entry->seconds, end);
        break;
    }
    if (letter != 'i') {
        raise_version(PERMISSIONS, value, end);
        raise_version(PERMISSIONS, MOUNT_ROOT, end);
    }
    raise_version(INODE, value, end);
    raise_version(CHANGED_AT, entry->seconds, end);
    return value != NO_NUMBER && value != 0;
}

/* Stores the effects of an entry, and returns whether they are known. */
static bool apply_effects(const struct entry *entry) {
    for (size_t i = 0; i < LENGTH_OF(EFFECTS); i++) {
        if (strcmp(EFFECTS[i].operation, entry->operation) == 0 && strlen(EFFECTS[i].pattern) == entry->field_count) {
            bool matches = true;
            for (size_t field = 0; field < entry->field_count; field++) {
                matches &= apply_field(entry, EFFECTS[i].pattern[field], entry->fields[field]);
            }
            last_change = later(last_change, entry->version + 1);
            return matches;
        }
    }
    for (size_t i = 0; i < LENGTH_OF(INVISIBLE); i++) {
        if (strcmp(INVISIBLE[i], entry->operation) == 0) {
            return true;
        }
    }
    return false;
}

/* Makes all queries wait for all entries so far. */
void dependencies_add_barrier(void) {
    barrier = status->end;
}

/* Handles mfsmaster's next entry. Its first one is a barrier, which stands for the entries that it has replayed. */
void dependencies_add_entry(const struct entry *entry) {
    const int64_t opened = early_opens_add_entry(entry);
    if (opened != 0) {
        raise_version(OPENED, entry->fields[1], opened);
    }
    if ((opened == 0 && !apply_effects(entry)) || barrier == 0) {
        dependencies_add_barrier();
    }
}

static int64_t of_inode(uint64_t inode) {
    return inode == MOUNT_ROOT ? last_change : *version_of(INODE, inode);
}

/* The entry of a rename does not name the inode that it replaces, and no entry names MOUNT_ROOT. The ctime does. */
static int64_t of_attributes(uint64_t inode, const uint8_t *attributes) {
    const uint64_t ctime = decode(attributes + CTIME_OFFSET, 4);
    if (inode == MOUNT_ROOT) {
        return later(*version_of(CHANGED_AT, ctime), *version_of(ANY_ACL, 0));
    }
    return later(of_inode(inode), *version_of(REPLACED_AT, ctime));
}

/* For a reply that ends with chunk:64 version:32 and the chunkservers, from an offset on. */
static int64_t of_chunk(struct reply reply, size_t offset) {
    bool known = reply.length >= offset + 12 && (reply.length - offset - 12) % LOCATION_BYTES == 0;
    return known ? *version_of(CHUNK, decode(reply.payload + offset, 8)) : status->end;
}

/*
 * For id:32 inode:32 attributes flags:16 [protocol:8 chunk]. Other names in the directory do not matter, because the
 * entry that gave the inode this name has changed the inode.
 */
static int64_t of_lookup(uint32_t directory, struct reply reply) {
    const size_t flags_end = 8 + ATTRIBUTE_BYTES + 2;
    if (reply.length < flags_end) {
        return status->end;
    }
    int64_t version = of_attributes(decode(reply.payload + 4, 4), reply.payload + 8);
    version = later(version, *version_of(PERMISSIONS, directory));
    return reply.length == flags_end ? version : later(version, of_chunk(reply, flags_end + 1));
}

/* For id:32 position:64, and then length:8 name inode:32 and either the attributes or type:8 for each name. */
static int64_t of_listing(const struct request *request, struct reply reply) {
    const bool has_attributes = (request->flags & WITH_ATTRIBUTES) != 0;
    int64_t version = of_inode(request->inode);
    size_t offset = 12;
    while (offset < reply.length) {
        const size_t inode = offset + 1 + reply.payload[offset];
        offset = inode + 4 + (has_attributes ? ATTRIBUTE_BYTES : 1);
        if (has_attributes && offset <= reply.length) {
            version = later(version, of_attributes(decode(reply.payload + inode, 4), reply.payload + inode + 4));
        }
    }
    return offset == reply.length && (request->flags & ~LISTING_FLAGS) == 0 ? version : status->end;
}

/* For id:32 [flags:8] attributes. The next leader must know every writer, so an open for writing always waits. */
static int64_t of_open(const struct request *request, struct reply reply) {
    bool known = reply.length == 4 + ATTRIBUTE_BYTES || reply.length == 5 + ATTRIBUTE_BYTES;
    if (!known || (request->flags & ~READING_OPEN_FLAGS) != 0) {
        return status->end;
    }
    const uint8_t *attributes = reply.payload + reply.length - ATTRIBUTE_BYTES;
    return later(of_attributes(request->inode, attributes), *version_of(OPENED, request->inode));
}

/* Only these statuses prove that the inode exists. Several entries delete inodes without naming them. */
static int64_t of_status(const struct request *request, uint8_t code) {
    const uint16_t type = request->type;
    bool exists = (type == CLTOMA_FUSE_LOOKUP && code == STATUS_ENOENT)
        || ((type == CLTOMA_FUSE_GETXATTR || type == CLTOMA_FUSE_GETFACL) && code == STATUS_ENOATTR)
        || (type == CLTOMA_FUSE_ACCESS && code == STATUS_OK && (request->flags & ~READING_ACCESS_FLAGS) == 0);
    if (exists) {
        return of_inode(request->inode);
    }
    return code == STATUS_OK ? status->end : last_change;
}

static int64_t of_result(const struct request *request, struct reply reply) {
    switch (request->type) {
    case CLTOMA_FUSE_LOOKUP:
        return of_lookup(request->inode, reply);
    case CLTOMA_FUSE_GETATTR:
        return reply.length == 4 + ATTRIBUTE_BYTES ? of_attributes(request->inode, reply.payload + 4) : status->end;
    case CLTOMA_FUSE_READDIR:
        return of_listing(request, reply);
    case CLTOMA_FUSE_OPEN:
        return of_open(request, reply);
    case CLTOMA_FUSE_READ_CHUNK: /* id:32 protocol:8 length:64 chunk */
        return later(of_inode(request->inode), of_chunk(reply, 13));
    case CLTOMA_FUSE_READLINK:
    case CLTOMA_FUSE_GETXATTR:
    case CLTOMA_FUSE_GETFACL:
        return of_inode(request->inode);
    default:
        return status->end;
    }
}

bool dependencies_is_query(uint32_t type) {
    return type == CLTOMA_FUSE_LOOKUP || type == CLTOMA_FUSE_GETATTR || type == CLTOMA_FUSE_ACCESS
        || type == CLTOMA_FUSE_READDIR || type == CLTOMA_FUSE_OPEN || type == CLTOMA_FUSE_READ_CHUNK
        || type == CLTOMA_FUSE_READLINK || type == CLTOMA_FUSE_GETXATTR || type == CLTOMA_FUSE_GETFACL;
}

/* Returns how many bytes before the end of a request its flags start. They follow a list of groups. */
uint64_t dependencies_flags_distance(uint32_t type) {
    return type == CLTOMA_FUSE_READDIR ? 13 : 1;
}

/* Returns the version that must be released before a reply is sent. The request may be of any type. */
int64_t dependencies_of_reply(const struct request *request, struct reply reply) {
    if (!dependencies_is_query(request->type)) {
        return status->end;
    }
    bool is_status = reply.length == STATUS_REPLY_BYTES;
    return later(barrier, is_status ? of_status(request, reply.payload[4]) : of_result(request, reply));
}
