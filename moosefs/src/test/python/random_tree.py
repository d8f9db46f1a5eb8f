"""Creates a random tree in a MooseFS mount, or describes a tree, with system calls and MooseFS's tools only.

Usage: random_tree.py create DIRECTORY SEED ENTRIES data|holes    (in the mount as the working directory)
       random_tree.py describe DIRECTORY
"""

import errno
import hashlib
import os
import random
import stat
import struct
import subprocess
import sys

ODD_NAMES = [b"a b", b"\xff\xfe", b"line\nbreak", b"%41,(x)", "zażółć".encode(), b"-rf", b"\x1b[31m", b"n" * 250]
ACCESS_ACL = "system.posix_acl_access"
DEFAULT_ACL = "system.posix_acl_default"


def random_acl(rng: random.Random) -> bytes:
    """Returns an ACL in the format of Linux's extended attributes."""
    unnamed = 0xFFFFFFFF
    tags = [(1, unnamed), (2, rng.randrange(2000, 2005)), (4, unnamed), (8, 3000), (0x10, unnamed), (0x20, unnamed)]
    return struct.pack("<I", 2) + b"".join(struct.pack("<HHI", tag, rng.randrange(8), who) for tag, who in tags)


def tool(*command: str | bytes) -> bytes:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout


def create(top: bytes, rng: random.Random, entries: int, has_data: bool) -> None:
    os.mkdir(top)
    if b"other" not in tool("mfsscadmin", "list"):
        tool("mfsscadmin", "create", "-K", "*", "other")
    directories = [top]
    others: list[bytes] = []
    for index in range(entries):
        path = os.path.join(rng.choice(directories), rng.choice([*ODD_NAMES, b"plain", b"x"]) + b"%d" % index)
        kind = rng.choice("dddfffffeslpcbhh")
        if kind == "d" and len(path) < 1500:
            os.mkdir(path)
            directories.append(path)
            if rng.random() < 0.3:
                os.setxattr(path, DEFAULT_ACL, random_acl(rng))
            continue
        if kind == "h" and others:
            os.link(rng.choice(others), path, follow_symlinks=False)
            continue
        if kind == "l":
            os.symlink(rng.choice([*ODD_NAMES, b"../x", b"/nonexistent"]), path)
        elif kind in "spcb":
            special = {"s": stat.S_IFSOCK, "p": stat.S_IFIFO, "c": stat.S_IFCHR, "b": stat.S_IFBLK}[kind]
            os.mknod(path, special | 0o600, os.makedev(240, rng.randrange(200)))
        else:
            with open(path, "wb") as file:
                if kind == "f" and has_data:
                    file.write(rng.randbytes(rng.randrange(1, 5000)))
                elif kind == "f":
                    file.truncate(rng.randrange(1, 5000))
        others.append(path)
    for path in others + directories:
        decorate(path, rng)


def decorate(path: bytes, rng: random.Random) -> None:
    mode = os.lstat(path).st_mode
    os.lchown(path, rng.choice([0, 1000, 1001, 4_000_000_000]), rng.choice([0, 100, 3000]))
    if not stat.S_ISLNK(mode):
        os.chmod(path, rng.randrange(0o10000))
    if stat.S_ISDIR(mode) or stat.S_ISREG(mode):
        if rng.random() < 0.3:
            os.setxattr(path, ACCESS_ACL, random_acl(rng))
        if rng.random() < 0.3:
            os.setxattr(path, b"user." + rng.choice(ODD_NAMES), rng.randbytes(rng.randrange(300)))
        if rng.random() < 0.1:
            tool("mfssettrashtime", str(3600 * rng.randrange(1, 100)), path)
        if rng.random() < 0.1:
            tool("mfssetsclass", "other", path)
        if rng.random() < 0.1:
            tool("mfsseteattr", "-f", rng.choice(["noattrcache", "nodatacache", "noowner"]), path)
    if stat.S_ISDIR(mode) and rng.random() < 0.2:
        tool("mfssetquota", "-I", str(rng.randrange(10**6, 10**7)), path)
    os.utime(path, (rng.randrange(10**9), rng.randrange(10**9)), follow_symlinks=False)


def moosefs_attributes(program: str, paths: list[bytes]) -> list[bytes]:
    """Returns what a tool prints after each path. Other lines, such as a notice of deprecation, are skipped."""
    output = b"\n" + tool(program, *paths)
    values = []
    for path in paths:
        label = b"\n" + path + b":"
        value, _, rest = output[output.index(label) + len(label) :].partition(b"\n")
        values.append(value)
        output = b"\n" + rest
    return values


def extended_attributes(path: bytes) -> dict[str, str]:
    """Includes the ACLs, which MooseFS 3 does not list."""
    values = {}
    for key in {*os.listxattr(path), ACCESS_ACL, DEFAULT_ACL}:
        try:
            values[key] = os.getxattr(path, key).hex()
        except OSError as error:
            if error.errno != errno.ENODATA:
                raise
    return values


def describe(top: bytes) -> None:
    """Prints a line for each entry: its path, its permissions, and everything else, separated by tabs."""
    paths = [top]
    for directory, subdirectories, files in os.walk(top):
        paths += [os.path.join(directory, name) for name in subdirectories + files]
    status = {path: os.lstat(path) for path in sorted(paths)}
    plain = [path for path, each in status.items() if stat.S_ISDIR(each.st_mode) or stat.S_ISREG(each.st_mode)]
    columns = [moosefs_attributes(program, plain) for program in ("mfsgetsclass", "mfsgettrashtime", "mfsgeteattr")]
    moosefs = dict(zip(plain, zip(*columns, strict=False), strict=False))
    first_names: dict[int, bytes] = {}
    for path, each in status.items():
        name = b"." + path.removeprefix(top)
        facts: list[object] = [each.st_mtime, each.st_nlink, first_names.setdefault(each.st_ino, name), each.st_rdev]
        attributes = extended_attributes(path) if path in moosefs else {}
        acl = attributes.pop(ACCESS_ACL, "")
        facts += [moosefs.get(path), sorted(attributes.items())]
        if stat.S_ISREG(each.st_mode):
            with open(path, "rb") as file:
                facts.append(hashlib.sha256(file.read()).hexdigest())
        elif stat.S_ISDIR(each.st_mode):
            lines = tool("mfsgetquota", path).splitlines()
            limits = next(line for line in lines if line.startswith(b" inodes")).split(b"|")[2:]
            facts.append([limit for limit in limits if b"." not in limit])  # without the percentages
        else:
            facts += [each.st_atime if not stat.S_ISLNK(each.st_mode) else os.readlink(path)]
        print(ascii(name), f"{each.st_uid}:{each.st_gid} {each.st_mode:o} {acl}", ascii(facts), sep="\t")


if __name__ == "__main__":
    if sys.argv[1] == "create":
        create(os.fsencode(sys.argv[2]), random.Random(int(sys.argv[3])), int(sys.argv[4]), sys.argv[5] == "data")
    else:
        describe(os.fsencode(sys.argv[2]))
