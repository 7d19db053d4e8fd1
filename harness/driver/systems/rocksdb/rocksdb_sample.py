"""The sample database on which a user's backup commands are tested: what it holds, how it changes, and how it is read."""
from __future__ import annotations

import random
from collections.abc import Iterator
from typing import BinaryIO

from holdfast_sdk import messages as pb
from holdfast_sdk.grammar import Grammar
from holdfast_sdk.groups import Groups, Layout, listed
from rocksdb_client import Connection, word

KINDS = [pb.Description.ObjectKind("family", "column families", "rows"), pb.Description.ObjectKind("row", "rows", "rows"),
         pb.Description.ObjectKind("options", "options", "database", "the program that opens a database gives them"),
         pb.Description.ObjectKind("version", "sequence numbers and old values", "database", "a compaction changes them")]
FAMILIES = ["default", "orders", "balances", "Grüße"]
POPULATE = [
    *(f"create {word(family)}" for family in FAMILIES[1:]), "create empty",
    f"write put default % empty-key put default empty % put {word('Grüße')} %00%0A%FF {word('Ελληνικά 🐘')}",
    "write put default large large-*200000 " + " ".join(f"put default item{i} {i}" for i in range(40)), "flush-all",
    "ingest put balances ingested in-a-file", "write delete-range default item2 item3 merge default item1 more", "persist"]
CHANGES = ["write put default note<5> v<1000>", "write delete default note<5>", "write merge default notes <10>",
           "flush <default|orders|balances>", "compact <default|orders|balances> % %FF"]
ORDERS_KEPT = 10
CHANGING = ("orders", "balances")  # Their rows are listed, and those of all other families are one group.


def commit(server: Connection, n: int) -> pb.Objects:
    server.ask(f"transaction - put orders o{n} {n} put balances b{n % 8} {n} delete orders o{n - ORDERS_KEPT}")
    return pb.Objects([pb.Objects.Object("row", f"orders:o{n}", value=str(n)),
                       pb.Objects.Object("row", f"balances:b{n % 8}", value=str(n)),
                       pb.Objects.Object("row", f"orders:o{n - ORDERS_KEPT}", is_gone=True)])


def change(server: Connection, seed: int) -> str:
    choices = random.Random(seed)
    command = Grammar().expand(choices.choice(CHANGES), choices)
    server.ask(command)
    server.ask("persist")
    return command


def survey(server: Connection, groups: Groups) -> pb.Objects:
    def write(file: BinaryIO) -> None:
        for family in [one.name for one in objects if one.kind == "family"]:
            for page in _pages(server, family):
                if family in CHANGING:
                    objects.extend(listed(layout, map(str.encode, page)))
                else:
                    file.write("\n".join([*page, ""]).encode())

    objects = [pb.Objects.Object(kind, name) for kind, _, name in (key.partition(": ") for key in server.pairs("outline"))]
    layout = Layout("row", "")
    return pb.Objects(groups.read(layout, write) + objects)


def _pages(server: Connection, family: str) -> Iterator[list[str]]:
    first = "%"
    while page := server.ask(f"page {family} {first}"):
        yield page
        last = page[-1][len(family) + 1:].partition("\t")[0]
        first = ("" if last == "%" else last) + "%00"
