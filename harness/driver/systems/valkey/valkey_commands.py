"""Random commands for all types of data, and the content that they leave.

A space is the keys with one hash tag, in database 0 and in two databases of its own, and a library of functions. A time
to live ends either within seconds or after days. What has one of the first kind is left out of the content at once, so
that the content of a resting space does not depend on the clock.

In the patterns, (a|b) is a choice, [a|b] a choice that may be left out, and $name a word that Draw.word() makes.
"""
from __future__ import annotations

import functools
import json
import random
import re
import time
from collections.abc import Sequence
from typing import Any

from holdfast_sdk import messages as pb
from holdfast_sdk.content import brief
from holdfast_sdk.grammar import Grammar
from valkey_keys import READS, canonical
from valkey_nodes import Command, as_map, slot_of
from valkey_settings import DATABASES, Settings

GRAMMAR = Grammar(brackets="()", optional="[]")
SHARED_DATABASES = 3
LATE_MS = 1_000_000_000
YEAR_2100_MS = 4_102_444_800_000  # A script with a later time of day works for good.
EXPIRY = "EX $s|PX $ms|EXAT $at_s|PXAT $at_ms"
FIELDS = "FIELDS (1 $f|2 $f $f|3 $f $f $f)"
TRIM = "(MAXLEN [~] $n|MINID [~] $id)"
TYPES = {
    "string": [
        f"SET $k $v [NX|XX] [GET] [{EXPIRY}|KEEPTTL]", f"SET $k $n (IFEQ|IFNE) $n [GET] [{EXPIRY}]", "SET $k $n",
        "(APPEND|SETNX|GETSET) $k $v", "(INCRBY|DECRBY) $k $i", "INCRBYFLOAT $k $x", "SETRANGE $k ($n|5000) $v",
        "(MSET|MSETNX) $k $v $k $v", f"MSETEX 2 $k $v $k $v [NX|XX] [{EXPIRY}|KEEPTTL]", f"GETEX $k ({EXPIRY}|PERSIST)",
        "(SETEX $k $s|PSETEX $k $ms) $v", "(GETDEL $k|DELIFEQ $k $n|DELEX $k (IFEQ|IFNE) $n)",
        "SETBIT $k ($n|900) (0|1)", "BITOP (AND|OR|XOR|DIFF|ONE) $k $k $k",
        "BITFIELD $k [OVERFLOW $overflow] (SET|INCRBY) (u2|i16) ($n|700) $i",
        f"INCREX $k [BYINT $i|BYFLOAT $x] [SATURATE] [UBOUND $n] [{EXPIRY}|PERSIST] [ENX]"],
    "hyperloglog": ["PFADD $k [$v|$many]", "PFADD $k $v", "PFMERGE $k $k [$k]", "PFCOUNT $k [$k]"],
    "list": [
        "(LPUSH|RPUSH) $k ($v|$v $v $v|$many)", "(LPUSH|RPUSH|LPUSHX|RPUSHX) $k $f $v", "(LPOP|RPOP) $k [$n]",
        "LINSERT $k (BEFORE|AFTER) $f $v", "LSET $k $i $v", "LREM $k $i $f", "LTRIM $k $n $i", "RPOPLPUSH $k $k",
        "LMOVE $k $k (LEFT|RIGHT) (LEFT|RIGHT)", "LMPOP 2 $k $k (LEFT|RIGHT) [COUNT $n]",
        "SORT $k [BY nosort] [LIMIT $n $n] [DESC] ALPHA STORE $k"],
    "set": [
        "SADD $k ($f $v|$n $i|$many)", "SADD $k $f $n", "SREM $k $f $n", "SPOP $k [$n|100]", "SMOVE $k $k ($f|$n)",
        "(SUNIONSTORE|SINTERSTORE|SDIFFSTORE) $k $k $k", "SORT $k [BY nosort] [LIMIT $n $n] ALPHA STORE $other",
        "ZUNIONSTORE $other 2 $k $k"],
    "zset": [
        "ZADD $k [NX|XX|GT|LT] [INCR] $x $f", "ZADD $k ($x $f $x $v|$many)", "ZINCRBY $k $x $f", "ZREM $k $f",
        "(ZPOPMIN|ZPOPMAX) $k [$n]", "ZMPOP 2 $k $k (MIN|MAX) [COUNT $n]", "ZREMRANGEBYRANK $k $n $i",
        "ZREMRANGEBYSCORE $k $x $x", "ZRANGESTORE $k $k ($n $i|$x $x BYSCORE) [REV]", "ZDIFFSTORE $k 2 $k $k",
        "(ZUNIONSTORE|ZINTERSTORE) $k 2 $k $k [WEIGHTS $x $x] [AGGREGATE (MIN|MAX)]", "GEOADD $k $i $i $f",
        "GEOSEARCHSTORE $k $k FROMLONLAT $i $i BYRADIUS 900 km [STOREDIST]"],
    "hash": [
        "HSET $k ($f $v|$f $n $f $n $f $n)", "HSET $k ($f $n $f $v|$many)", "HSETNX $k $f $v", "HDEL $k $f [$f]",
        "HINCRBY $k $f $i", "HINCRBYFLOAT $k $f $x", f"HGETDEL $k {FIELDS}"],
    "stream": [
        "XADD $k (1-*|1-*|1-*|$id) $f $v [$f $v]", "XADD $k 1-* $f $n", f"XADD $k [NOMKSTREAM] {TRIM} (1-*|*) $f $v",
        "XDEL $k $id [$id]", f"XTRIM $k ({TRIM}|MAXLEN ~ $n LIMIT $n)", "XSETID $k $id",
        "XDELEX $k [DELREF|ACKED] IDS 2 $id $id"],
    "array": ["ARSET $k ($n|70000) ($v|$many)", "ARINSERT $k $v [$x]", "ARRING $k $n $v $v", "ARDEL $k $n",
              "ARDELRANGE $k $n $n", "ARSEEK $k $n", "ARMSET $k $n $v $n $x"],
}
EXPIRE_FIELDS = f"HPEXPIRE $k $ms {FIELDS}"
FIELD_EXPIRY = [
    f"(HEXPIRE $k $s|HPEXPIRE $k $ms|HEXPIREAT $k $at_s|HPEXPIREAT $k $at_ms) [NX|XX|GT|LT] {FIELDS}",
    EXPIRE_FIELDS, f"HPERSIST $k {FIELDS}", f"HGETEX $k ({EXPIRY}|PERSIST) {FIELDS}",
    f"HSETEX $k [[NX|XX]] [FNX|FXX] [{EXPIRY}|KEEPTTL] FIELDS (1 $f $v|2 $f $n $f $n)",
    "HSETEX $k (PX $ms|KEEPTTL) FIELDS 2 $f $n $f $n"]
GROUPS = [
    "XGROUP CREATE $k $g (0|$) MKSTREAM", "XGROUP (CREATECONSUMER $k $g $f|DELCONSUMER $k $g $f|DESTROY $k $g)",
    "XGROUP SETID $k $g (0|$|$id)", "XREADGROUP GROUP $g $f [COUNT $n] [NOACK] STREAMS $k >", "XACK $k $g $id $id",
    "XREADGROUP GROUP $g $f COUNT $n [[CLAIM 0]] STREAMS $k (>|0)", "XAUTOCLAIM $k $g $f 0 0 [COUNT $n] [JUSTID]",
    "XCLAIM $k $g $f 0 $id $id [RETRYCOUNT $n] [FORCE] [JUSTID] [LASTID $id]",
    "XACKDEL $k $g [DELREF|ACKED] IDS 2 $id $id", "XNACK $k $g (SILENT|FAIL|FATAL) IDS 1 $id [FORCE]"]
ANY_TYPE = [
    "(DEL|UNLINK) $k", "(RENAME|RENAMENX) $k $k", "COPY $k $k [REPLACE]", "PERSIST $k", "PEXPIRE $k $ms",
    "(EXPIRE $k $s|PEXPIRE $k $ms|EXPIREAT $k $at_s|PEXPIREAT $k $at_ms) [NX|XX|GT|LT]",
    "EVAL $restore 2 $k $k (0|$ms|$at_ms ABSTTL)"]
ACROSS_DATABASES = ["MOVE $k $db", "COPY $k $k DB $db [REPLACE]"]
BLOCKING = {
    "list": "(BLPOP $k $k 0.03|BLMOVE $k $k LEFT RIGHT 0.03|BLMPOP 0.03 2 $k $k RIGHT COUNT 2)",
    "zset": "(BZPOPMIN $k $k 0.03|BZMPOP 0.03 2 $k $k MAX COUNT 2)",
    "stream": "XREADGROUP GROUP $g $f BLOCK 30 [NOACK] STREAMS $k >",
}
RESTORE = ("local dump = redis.call('DUMP', KEYS[1]) "
           "return dump and redis.call('RESTORE', KEYS[2], ARGV[1], dump, 'REPLACE', unpack(ARGV, 2))")
IN_SCRIPT = "return redis.pcall(unpack(ARGV))"

# Returns {database, key, type, end of life, value, extra} for the keys that begin with KEYS[1] in the databases ARGV.
# A stream comes as JSON, since it is nested too deeply for hiredis.
LUA_READS = ", ".join(f"{kind} = {{{', '.join(repr(str(word)) for word in words)}}}" for kind, words in READS.items())
READ_KEYS = f"\nlocal reads = {{{LUA_READS}}}" + """
local found = {}
for _, database in ipairs(ARGV) do
  redis.call('SELECT', database)
  for _, key in ipairs(redis.call('KEYS', KEYS[1] .. '*')) do
    local kind, value, extra = redis.call('TYPE', key).ok, {}, {}
    if kind == 'stream' then value = cjson.encode(redis.call('XINFO', 'STREAM', key, 'FULL', 'COUNT', 0)) end
    if reads[kind] then value = redis.call(reads[kind][1], key, unpack(reads[kind], 2)) end
    if kind == 'array' then extra = redis.call('ARNEXT', key) end
    for i = 1, kind == 'hash' and #value or 0, 2 do
      extra[#extra + 1] = redis.pcall('HPEXPIRETIME', key, 'FIELDS', 1, value[i])[1] or -1
    end
    found[#found + 1] = {database, key, kind, redis.call('PEXPIRETIME', key), value, extra}
  end
end
return found
"""


@functools.cache
def name_of(pattern: str) -> str:
    """Returns the name by which plans know a pattern, such as "LPOP/RPOP"."""
    pattern = re.sub(r"(?<=.)\([^()]*\)|\[.*?\]", "", pattern)
    if pattern.startswith("("):
        return "/".join(re.findall(r"[(|]([A-Z]+)", pattern))
    return "RESTORE" if "$restore" in pattern else pattern.split()[0]


def families(flags: dict[str, list[str]], has_arrays: bool) -> list[pb.Description.Family]:
    def family(name: str, patterns: list[str], **values: Sequence[str]) -> pb.Description.Family:
        needs = pb.Description.Needs(tuning={flag.replace("_", "-"): "|".join(some) for flag, some in values.items()})
        return pb.Description.Family(name, list(dict.fromkeys(map(name_of, patterns))), [needs])

    found = [family(kind, patterns) for kind, patterns in TYPES.items() if kind != "array" or has_arrays]
    found += [family("keys", ANY_TYPE), family("databases", ACROSS_DATABASES, databases=["many"]),
              family("groups", [*GROUPS, *TYPES["stream"]], streams=["groups", "statistics", "consumers"])]
    if "field-expiry" in flags:
        found.append(family("field expiry", [*TYPES["hash"][:1], *FIELD_EXPIRY], field_expiry=["late", "soon"]))
    return found


class Space:
    def __init__(self, number: int, settings: Settings) -> None:
        self.settings = settings
        self.tag = f"s{number}"
        self.prefix = f"{{{self.tag}}}"
        first = SHARED_DATABASES + 2 * number
        self.own_databases = [first, first + 1] if settings["databases"] == "many" and first + 1 < DATABASES else []
        self.databases = [0, *self.own_databases]

    def reads(self) -> list[Command]:
        return [("EVAL_RO", READ_KEYS, 1, self.prefix, *self.databases),
                ("FUNCTION", "LIST", "LIBRARYNAME", self.tag, "WITHCODE")]

    def content(self, keys: list[Any], libraries: list[Any]) -> list[tuple[str, str]]:
        """Makes rows of the replies to reads(). A key that the server lists twice has two of them."""
        rows = [(f"library: {self.tag}", as_map(library)["library_code"]) for library in libraries]
        for database, key, kind, end_ms, value, extra in keys:
            parts = {} if ends_soon(end_ms) else self.parts(kind, value, extra)
            if parts and end_ms != -1:
                # MIGRATE sends the time that is left, so that the end moves by the time of the transfer.
                is_exact = not self.settings.is_cluster or self.settings["migration"] == "atomic"
                parts["expiry"] = end_ms if is_exact else "late"
            rows += [(f"{part}: {key} in database {database}", brief(held)) for part, held in parts.items()]
        return rows

    def parts(self, kind: str, value: Any, extra: Any) -> dict[str, Any]:
        if kind == "stream":
            return self.stream_parts(as_map(json.loads(value, object_hook=list)))  # Lua writes [] as {}.
        if kind == "hash":
            fields = [[field, held] + ([] if end_ms == -1 else [end_ms])
                      for field, held, end_ms in zip(value[::2], value[1::2], extra) if not ends_soon(end_ms)]
            return {kind: sorted(fields, reverse=True)} if fields else {}
        held = [extra, value] if kind == "array" else canonical(kind, value)
        return {held[0]: held[1]} if kind == "string" and isinstance(held, list) else {kind: held}

    def stream_parts(self, stream: dict[str, Any]) -> dict[str, Any]:
        """Leaves out the times of deliveries, which each node takes from its own clock."""
        groups = {group["name"]: group for group in map(as_map, stream["groups"])}
        ids = {entry[0] for entry in stream["entries"]}
        parts = {"stream": [stream["last-generated-id"], stream["entries"]]}
        if groups:
            parts["groups"] = [[name, group["last-delivered-id"]] for name, group in groups.items()]
        pending = [[name, *entry] for name, group in groups.items() for entry in group["pending"]]
        parts["pending entries"] = [entry[:3] for entry in pending if entry[1] in ids]
        if self.settings["streams"] == "statistics":
            parts["pending deleted entries"] = [entry[:3] for entry in pending if entry[1] not in ids]
            parts["times delivered"] = [[*entry[:2], entry[4]] for entry in pending if entry[1] in ids]
            parts["entries added"] = [stream["entries-added"], stream["max-deleted-entry-id"]]
            parts["entries read"] = [[name, group["entries-read"]] for name, group in groups.items()]
        if self.settings["streams"] == "consumers":
            parts["consumers"] = [[name, one[1]] for name, group in groups.items() for one in group["consumers"]]
        return parts


class Draw:
    """A few commands for keys of one type in one database, so that each meets what the others have done."""

    def __init__(self, space: Space, call: pb.Native, known: set[str]) -> None:
        self.space, self.settings, self.known = space, space.settings, known
        self.random = random.Random(call.seed)
        self.wanted = set(call.commands)
        self.names: dict[tuple[str, ...], str] = {}  # of the commands that were made
        kinds = [kind for kind in TYPES if kind != "array" or "arset" in known]
        if self.wanted:
            kinds = [kind for kind in kinds if self.chosen(self.patterns_of(kind))] or kinds
        else:
            kinds += ["hash"] * (4 if self.settings["field-expiry"] != "never" else 0)
            kinds += ["stream"] * (3 if self.settings["streams"] != "entries" else 0)
        self.kind = self.random.choice(kinds)
        self.database = self.random.choice(space.databases)
        objects = call.objects or 4
        self.keys = [self.random.randint(1, objects)] * 8 + [*range(1, objects + 1)]

    def patterns_of(self, kind: str) -> list[str]:
        if kind == "hash" and self.settings["field-expiry"] != "never":
            return TYPES[kind] + FIELD_EXPIRY * 2
        return TYPES[kind] + (GROUPS if kind == "stream" and self.settings["streams"] != "entries" else [])

    def chosen(self, patterns: list[str]) -> list[str]:
        """Returns the patterns that the plan has named, if the server has one of their commands."""
        return [pattern for pattern in patterns if name_of(pattern) in self.wanted
                and self.known.intersection(name_of(pattern).lower().split("/"))]

    def blocking(self) -> Command | None:
        """A command that waits, on a connection of its own, for what the others bring."""
        return self.expand(BLOCKING[self.kind]) if self.kind in BLOCKING and self.random.random() < 0.1 else None

    def blocks(self) -> list[list[Command]]:
        """Each block is a single command or a transaction."""
        chance = self.random.random()
        if chance < 0.04:  # The key brings the block to the node that has the space.
            return [[("MULTI",), ("DEL", self.space.prefix), self.without_key(), self.command(), ("EXEC",)]]
        commands = [*map(self.expand, self.opening()), *(self.command() for _ in range(self.random.randint(1, 6)))]
        if chance < 0.2:
            return [[("MULTI",), *commands, ("EXEC",)]]
        if chance < 0.3:
            commands = [self.in_script(command) for command in commands]
        return [[command] for command in commands]

    def opening(self) -> list[str]:
        """Makes the fields and the pending entries without which most commands would do nothing."""
        if self.random.random() < 0.5:
            return []
        if self.kind == "hash" and self.settings["field-expiry"] != "never":
            return ["HSET $k a $n b $n c $n", *[EXPIRE_FIELDS] * (0 if self.wanted else 2)]
        if self.kind == "stream" and self.settings["streams"] != "entries":
            return ["XGROUP CREATE $k $g 0 MKSTREAM", *["XADD $k 1-* $f $n"] * 2, "XREADGROUP GROUP $g $f STREAMS $k >"]
        return TYPES[self.kind][:1]

    def in_script(self, command: Command) -> Command:
        keys = [word for word in command if word.startswith(self.space.prefix)]
        wrapped = command if command[0] == "EVAL" else ("EVAL", IN_SCRIPT, len(keys), *keys, *command)
        self.names[tuple(wrapped)] = self.names[tuple(command)]
        return wrapped

    def command(self) -> Command:
        of_type = self.patterns_of(self.kind)
        of_any = ANY_TYPE + (ACROSS_DATABASES if self.space.own_databases else [])
        if self.wanted:
            patterns = self.chosen(of_type + of_any) or of_type[:1]
        else:
            patterns = of_any if self.random.random() < 0.2 else of_type
        while (command := self.expand(self.random.choice(patterns)))[0].lower() not in self.known:
            pass
        return command

    def without_key(self) -> Command:
        tag, manner = self.space.tag, self.random.choice(["SYNC", "ASYNC"])
        choices: list[Command] = [("PUBLISH", tag, "news")]  # It goes to replicas, but not into the log.
        if self.database in self.space.own_databases and not self.settings.is_cluster:
            choices += [("FLUSHDB", manner), ("SWAPDB", *self.space.own_databases)]
        if not self.settings.is_cluster:  # Functions do not move with slots.
            code = f"redis.register_function('{tag}', function() return {self.random.randrange(1000)} end)"
            choices += [("FUNCTION", "LOAD", "REPLACE", f"#!lua name={tag}\n{code}"), ("FUNCTION", "DELETE", tag)]
        elif "cluster|flushslot" in self.known and self.random.random() < 0.3:
            choices.append(("CLUSTER", "FLUSHSLOT", slot_of(tag), manner))
        return self.random.choice(choices)

    def expand(self, pattern: str) -> Command:
        expires_soon = self.settings["field-expiry" if pattern in FIELD_EXPIRY else "key-expiry"] == "soon"
        text = GRAMMAR.expand(pattern, self.random)
        text = text.replace("$many", " ".join(map(str, range(self.random.choice([10, 10, 10, 140, 280])))))
        words = [str(self.word(word[1:], expires_soon)) if re.match(r"\$\w", word) else word for word in text.split()]
        self.names[tuple(words)] = name_of(pattern)
        return words

    def word(self, name: str, expires_soon: bool) -> object:
        choice, number = self.random.choice, self.random.randrange(1000)
        if name in ("s", "ms", "at_s", "at_ms"):
            ms = choice([0, 1, 1, 3, 20, 200, 1000, 2000]) if expires_soon and number < 650 else LATE_MS + number * 1000
            if name.startswith("at"):
                ms += int(time.time() * 1000) if ms < LATE_MS else YEAR_2100_MS
            return ms if name.endswith("ms") else ms // 1000
        if name == "v":
            return f"v{number}" * 5000 if number < 15 else choice([number, f"v{number}", "", "\0\r\n\xff", "w" * 70])
        words: dict[str, list[Any]] = {
            "k": [f"{self.space.prefix}{self.kind}{i}" for i in self.keys], "other": [self.space.prefix + "stored"],
            "f": ["a", "b", "c", "d"], "g": ["g1", "g1", "g2"], "n": [number % 6], "i": [number % 11 - 5],
            "x": [number, -1, 0, 0.1, number / 7, 1e17, 3e-9, "inf"], "id": [f"1-{number % 8}"],
            "db": self.space.databases, "restore": [RESTORE], "overflow": [self.settings["bitfield-overflow"]],
        }
        return choice(words[name])


def ends_soon(end_ms: int) -> bool:
    return end_ms != -1 and end_ms < time.time() * 1000 + LATE_MS / 2


def as_typed(command: Command) -> str:
    words = [word if re.fullmatch(r"[!-~]{1,39}", word) else brief(word) for word in map(str, command)]
    return " ".join(words if len(words) <= 24 else [*words[:12], "...", words[-1]])
