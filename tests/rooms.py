#!/usr/bin/env python3
"""Checks that each room includes only headers of the rooms that src/CMakeLists.txt lets it call, also through other headers.

The linker alone does not: it sees no call of an inline function, and the server links all rooms at once.
"""
import functools
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
# CMake writes a line for each room, name:DEPS:PRIVATE.
LINES = [line.split(":") for line in (ROOT / "build/release/rooms.txt").read_text().splitlines()]
SHARED = {name: deps.split() for name, deps, _ in LINES}
CALLS = {name: deps.split() + private.split() for name, deps, private in LINES}


@functools.cache
def offered(room):
    """The rooms that a caller of this one may call."""
    return {room}.union(*map(offered, SHARED[room]))


@functools.cache
def reachable(room):
    return {room}.union(*map(offered, CALLS[room]))


@functools.cache
def included(path):
    """The rooms whose headers the file reads."""
    names = re.findall(r'^#include "((\w+)/.+)"', path.read_text(), re.M)
    headers = [(ROOT / "src" / name, room) for name, room in names if room in CALLS and (ROOT / "src" / name).exists()]
    return {room for _, room in headers}.union(*(included(header) for header, _ in headers))


faults = ["%s includes a header of %s" % (path.relative_to(ROOT), other)
          for room in CALLS for path in sorted((ROOT / "src" / room).iterdir()) for other in sorted(included(path) - reachable(room))]
sys.exit("\n".join(faults) or 0)
