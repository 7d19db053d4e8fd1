"""MongoDB's own commands, drawn from a grammar.

A command is a line of Python in which `db` is the database of a space, so that people can type what a test did. In the
grammar, <name> stands for one of the texts that WORDS has under that name, and <7> for a number below 7.

Random plans name the commands that they want. Plans that name none, as the regression plans of known defects do, get a
fixed mix: most commands are of one family, the focus, and during a dump no other family is chosen. Beside a changing
focus, some clients repeat a slow write during a backup.
"""
from __future__ import annotations

import random
import re
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

import pymongo
from holdfast_sdk import Uncertain
from holdfast_sdk import messages as pb
from holdfast_sdk.grammar import Grammar
from holdfast_sdk.polling import time_left
from holdfast_sdk.record import notes
from mongodb_set import reason
from pymongo.errors import OperationFailure, PyMongoError, WriteConcernError

# The command was interrupted by a time limit, a shutdown or an election. The build of an index, for one, goes on.
INTERRUPTIONS = (50, 91, 189, 262, 10107, 11600, 11601, 11602)

# Commands and scripts run after these lines.
PRELUDE = """import contextlib, itertools, time
from bson import *
from pymongo import *
from pymongo.errors import PyMongoError
def transaction(db, *steps):
    with db.client.start_session() as session, session.start_transaction():
        for step in steps: step(session)
def ensure(db, name, *indexes, **options):
    if not db.list_collection_names(filter={"name": name}):
        db.create_collection(name, check_exists=False, **options)
        for index in indexes: db[name].create_index(index)
    return db[name]
"""

FAMILIES = {
    "collections": {
        "insert-into-new": "[c.insert_one(d) for c in [db.n<60>] for d in (<document>, <document>)]",
        "insert-many-into-new": "db.n<30>.insert_many([<document>, <document>], ordered=False)",
        "create-with-options": "ensure(db, 'n<30>', <options>).insert_one(<document>)",
        "create-in-transaction": "transaction(db, lambda s: db.n<30>.insert_one(<document>, session=s))",
    },
    "documents": {
        "insert": "<c>.insert_one(<document>)",
        "insert-many": "<c>.insert_many([<document>, <document>, <document>], ordered=False)",
        "replace": "<c>.replace_one({'_id': <id>}, {'b': <value>, 'a': <value>, 'p': 'p' * 200}, upsert=True)",
        "upsert": "<c>.update_one({'_id': <id>}, <update>, upsert=True)",
        "update-many": "<c>.update_many(<filter>, <update>)",
        "find-and-update": "<c>.find_one_and_update(<filter>, <update>, {'_id': 1})",
        "delete-many": "<c>.delete_many(<filter>)",
        "bulk-write": "<c>.bulk_write([DeleteOne({'_id': <id>}), UpdateOne(<filter>, <update>), "
                      "InsertOne(<document>)])",
        "merge": "<c>.aggregate([{'$match': <filter>}, {'$merge': {'into': 'c<2>', 'whenMatched': <merge>}}])",
        "transaction": "transaction(db, lambda s: <c>.delete_one(<filter>, session=s), "
                       "lambda s: <c>.update_many(<filter>, <update>, session=s))",
    },
    "large-writes": {
        "slow-write": "<slow_write>",
        "insert-arrays": "<big>.insert_many([{'a': list(range(<200>))} for _ in range(1 + <40>)])",
        "delete-arrays": "<big>.delete_many({'_id': {'$ne': 0}})",
        "large-transaction": "transaction(db, lambda s: db.big.insert_many([{'p': 'p' * <300000>, 'a': "
                             "[*range(1000)]} for _ in range(4)], session=s))",
    },
    "drops": {
        "insert-into-few": "db.n<3>.insert_one(<document>)",
        "update-few": "db.n<3>.update_many({}, <update>)",
        "create-few": "ensure(db, 'n<3>', <options>).insert_one(<document>)",
        "drop-few": "db.n<3>.drop()",
        "drop": "<drop>",
    },
    "indexes": {
        "create-index": "<c>.create_index(<index>, name='i<3>')",
        "create-indexes": "<c>.create_indexes([IndexModel(<index>, name='i<3>'), IndexModel(<index>, name='i<3>')])",
        "index-of-new": "db.n<3>.create_index(<index>, name='i<3>')",
        "drop-index": "<c>.drop_index('i<3>')",
        "insert": "<c>.insert_one(<document>)",
    },
    "definitions": {
        "modify-collection": "db.command('collMod', 'c<2>', <change>)",
        "modify-index": "db.command('collMod', ensure(db, 'd', 'a').name, index={'name': 'a_1', <index_change>})",
        "insert-indexed": "ensure(db, 'd', 'a').insert_one(<document>)",
        "insert": "<c>.insert_one(<document>)",
    },
    "capped": {
        "insert-capped": "<log>.insert_one({'p': 'p' * <600>})",
        "insert-many-capped": "<log>.insert_many([{'p': 'p' * <600>} for _ in range(1 + <6>)])",
        "insert-capped-id": "<log>.insert_one({'_id': <1000>})",
        "change-capped": "<capped_change>",
    },
    "time-series": {
        "measure-now": "<series>.insert_one({'t': DatetimeMS(int(time.time() * 1000)), 'm': 0, 'a': <1000>})",
        "measure": "<series>.insert_one(<measurement>)",
        "measure-many": "<series>.insert_many([<measurement>, <measurement>, <measurement>], ordered=<flag>)",
        "change-series": "<series_change>",
    },
    "views": {
        "create-view": "db.command('create', 'v<3>', viewOn='c<2>', pipeline=[<stage>])",
        "view-of-view": "db.command('create', 'v<3>', viewOn='v<3>', pipeline=[<stage>, <stage>], "
                        "collation=<collation>)",
        "modify-view": "db.command('collMod', 'v<3>', viewOn='c<2>', pipeline=[<stage>])",
        "drop-view": "db.v<3>.drop()",
    },
    "renames": {
        "insert-to-rename": "ensure(db, 'r<3>', <field>).insert_one(<document>)",
        "rename": "db.r<3>.rename('r<3>', dropTarget=True)",
        "out": "db.r<3>.aggregate([{'$match': <filter>}, {'$out': 'r<3>'}])",
        "convert-to-capped": "db.command('convertToCapped', 'r<3>', size=65536)",
    },
    "odd-names": {
        "odd-name": "ensure(db, <odd_name>, 'a').insert_one(<document>)",
    },
    "odd-documents": {
        "insert-odd": "db.odd.insert_one({'_id': <value>, <odd_field>: <odd_value>})",
        "replace-odd": "db.odd.replace_one({'_id': <5>}, {'a': {<odd_field>: <odd_value>}, 'p': 'p' * 200}, "
                       "upsert=True)",
        "update-odd": "db.odd.update_one({'_id': <5>}, {'$set': {<field>: <odd_value>}})",
        "delete-odd": "db.odd.delete_one({})",
    },
    "odd-definitions": {
        "odd-index": "db.o<5>.create_index(<odd_index>, name='i<2>')",
        "odd-options": "ensure(db, 'o<5>', <odd_options>).insert_one(<document>)",
    },
}
# It is the recipe of a known defect, so plans that name their commands have ordinary large updates in its place.
SLOW_WRITE = "slow-write"
LARGE_UPDATES = {"update-arrays": "<big>.update_many({}, {'$set': {<field>: list(range(<3000>))}}, upsert=True)",
                 "find-and-update-arrays": "<big>.find_one_and_update(<filter>, {'$push': {<field>: "
                                           "{'$each': list(range(<3000>))}}}, {'_id': 1}, upsert=True)"}
TEMPLATES = {name: text for family in FAMILIES.values() for name, text in family.items()} | LARGE_UPDATES
# The other families are costly, or can spoil even the dump of an idle database, so they are sent only as the focus.
COMMON = [name for name in FAMILIES if not name.startswith("odd-") and name != "large-writes"]
# Races with the beginning of a dump need more attempts than defects of its replay, so slow commands count more often.
CHANGING = [*FAMILIES, *3 * ["collections"], *2 * ["large-writes"]]
FOCUS_SHARE = 0.85
SLOW_SHARE = 0.25
BURST_COMMANDS = 40
LANES = [1, 3, 4]  # Commands that wait for each other inside the server are under way for longer.
KEPT_SHARE = 0.6  # A focus has the first command of its family, and so many of the others.

# Nothing expires, since a space must keep its content while it rests.
WORDS = {
    "c": ["db.c0", "db.c1"],
    "flag": ["True", "False"],
    "id": ["<12>", "<12>", "'k<3>'", "{'k': <2>}"],
    "field": ["'a'", "'b'", "'a.b'", "'l'"],
    "value": ["None", "<9>", "<9>", "Int64(<9>)", "<9>.0", "-0.0", "float('nan')", "Decimal128('<9>.00')", "''", "'a'",
              "'A'", "'\\x00'", "b'\\x00'", "[]", "[<value>, [2]]", "{}", "{'b': <value>}", "{'b': 1, 'a': <value>}",
              "True", "MinKey()", "MaxKey()", "Timestamp(1, 1)", "ObjectId('0' * 24)", "Code('x')", "<time>"],
    "time": ["DatetimeMS(2100000000000 + <100000>)"],
    # The log holds an update as a difference only if that is shorter than the document.
    "document": ["{'_id': <id>, 'a': <value>, 'b': <value>, 'l': [1, 2, 3], 'p': 'p' * 200}"],
    "filter": ["{'_id': <id>}", "{'_id': {'$gt': <12>}}", "{<field>: {'$type': 'number'}}"],
    "update": ["{'$set': {<field>: <value>}}", "{'$unset': {<field>: 1}}", "{'$inc': {'n': 1}}",
               "{'$rename': {'a': 'b'}}", "{'$set': {'l.<5>': <value>}}", "{'$push': {'l': <value>}}",
               "{'$pop': {'l': 1}}", "{'$pull': {'l': <4>}}", "{'$addToSet': {'l': <9>}}",
               "[{'$set': {'a': '$b', 'b': '$a'}}]", "[{'$set': {'l': {'$slice': ['$l', 2]}}}]"],
    "merge": ["'merge'", "'replace'", "'keepExisting'"],
    "slow_write": ["<big>.find_one_and_update({'_id': 0}, <slow_update>, {'_id': 1}, upsert=True)",
                   "<big>.find_one_and_update({'_id': 0}, <slow_update>, {'_id': 1}, upsert=True, "
                   "return_document=True)",
                   "<big>.update_one({'_id': 0}, <slow_update>, upsert=True)",
                   "transaction(db, lambda s, c=<big>: "
                   "c.update_one({'_id': 0}, <slow_update>, upsert=True, session=s))"],
    # It changes thousands of keys of an index, and leaves a field that later updates don't cover up.
    "slow_update": ["{'$set': {'w<1000>': 1, 'a': list(range(<99>, 10**6, 99))}}"],
    "big": ["ensure(db, 'big', 'a')"],
    "drop": ["db.n<30>.drop()", "db.n<30>.drop()", "<c>.drop()", "db.log.drop()", "db.series.drop()",
             "db.client.drop_database(db)"],
    "collation": ["{'locale': 'en', 'strength': 1}", "{'locale': 'de', 'numericOrdering': True}",
                  "{'locale': 'simple'}"],
    "options": ["collation=<collation>", "clusteredIndex={'key': {'_id': 1}, 'unique': True}", "<change>",
                "storageEngine={'wiredTiger': {'configString': 'block_compressor=zlib'}}"],
    "change": ["validator={<field>: {'$ne': <9>}}", "validator={'$jsonSchema': {'required': ['a']}}",
               "validationLevel='moderate'", "validationAction='warn'",
               "changeStreamPreAndPostImages={'enabled': <flag>}"],
    "index": ["<field>", "[('b', -1), ('a', 1)]", "<field>, unique=True", "<field>, sparse=True",
              "<field>, hidden=True", "<field>, collation=<collation>", "'t', expireAfterSeconds=<1000>",
              "<field>, partialFilterExpression={'a': {'$gt': <9>}}", "[('n', 'hashed')]", "[('g', '2dsphere')]",
              "[('g', '2d')], bits=20", "[('b', 'text')], weights={'b': 3}", "'$**', wildcardProjection={'p': 0}"],
    "index_change": ["'hidden': <flag>", "'expireAfterSeconds': 2000000000", "'prepareUnique': <flag>",
                     "'unique': True"],
    "log": ["ensure(db, 'log', capped=True, size=4096)", "ensure(db, 'log', capped=True, size=65536, max=8)"],
    "capped_change": ["<log>.delete_one({})", "<log>.update_one({}, {'$set': {'p': 'q' * <600>}})",
                      "db.command('collMod', 'log', cappedMax=4 + <8>)",
                      "db.command('collMod', 'log', cappedSize=2048 + <4096>)"],
    "series": ["ensure(db, 'series', timeseries={'timeField': 't', 'metaField': 'm'})"],
    "measurement": ["{'t': <time>, 'm': <2>, 'a': <1000>}", "{'t': <time>, 'm': <2>, 'a': <9>.5, 'b': 'x<9>'}",
                    "{'t': <time>, 'm': {'k': <2>}, 'a': <value>}"],
    "series_change": ["<series>.delete_many({'m': <3>})", "<series>.delete_many({'a': {'$lt': <100>}})",
                      "<series>.update_many({'m': <3>}, {'$set': {'m': <3>}})", "<series>.create_index('a')",
                      "<series>.drop_index('a_1')", "<series>.drop()",
                      "db.command('collMod', 'series', timeseries={'granularity': 'minutes'})",
                      "db.command('collMod', 'series', expireAfterSeconds=1000000000)"],
    "stage": ["{'$match': {'a': <value>}}", "{'$sort': {'b': 1, 'a': -1}}", "{'$project': {'p': 0}}"],
    "odd_name": ["'a/b'", "'a%2Fb'", "'a b'", "'a+b'", "'a.b'", "'a*'", "'a\\\\b'", "'\\xe9' * 60", "'x' * 240",
                 "'oplog'", "'a.bson'", "'a.metadata'", "'a.gz'", "'A'", "'a'", "'a\\n'", "'prelude'", "'system.js'"],
    "odd_field": ["''", "'a.b'", "'$a'", "'$v'", "'$set'", "'$numberLong'", "'0'", "'applyOps'", "'ui'", "'a'"],
    "odd_value": ["<value>", "Timestamp(0, 0)", "Regex('a', 'im')", "Binary(b'ab', 2)", "Binary(b'', 2)",
                  "Binary(b'a', 128)", "Code('x', {'b': 1, 'a': 2})", "DBRef('c', 1)", "DatetimeMS(-2**63)",
                  "Int64(2**63 - 1)", "Decimal128('-0E-6176')", "float('-inf')", "{<odd_field>: <odd_value>}"],
    "odd_index": ["'a', partialFilterExpression={'b': <value>, 'a': <value>}", "[('_id', 'hashed')]",
                  "[('_id', 1), ('a', -1)]", "[('a', 2), ('b', -3)]", "'a', v=1", "'a', sparse=1",
                  "[('b', 'text'), ('a', 'text')], default_language='de'", "[('a', 1), ('b.$**', 1)]",
                  "[('g', '2dsphere')], **{'2dsphereIndexVersion': 2}", "'t', expireAfterSeconds=1.5",
                  "'a', collation=<collation>"],
    "odd_options": ["validator={'a': {'$ne': <value>}}", "validator={'a': {'$not': {'$regex': 'x', '$options': 'i'}}}",
                    "clusteredIndex={'key': {'_id': 1}, 'unique': True, 'name': 'k'}, collation=<collation>",
                    "capped=True, size=2**33", "collation=<collation>"],
}
GRAMMAR = Grammar(WORDS)

_names: dict[str, Any] = {}
exec(PRELUDE, _names)


class Line(NamedTuple):
    text: str
    name: str = ""


def families() -> list[pb.Description.Family]:
    found = []
    for family, commands in FAMILIES.items():
        names = [name for name in commands if name != SLOW_WRITE] + ([*LARGE_UPDATES] if SLOW_WRITE in commands else [])
        found.append(pb.Description.Family(family, names, [pb.Description.Needs(tuning={"focus": f"changing|{family}"})]))
    return found


class NamedCommands:
    """The commands that a plan names for one space. One that was refused is seldom tried again until it succeeds."""

    def __init__(self) -> None:
        self.refused: set[str] = set()

    def lanes(self, call: pb.Native, draw: random.Random, in_backup: bool) -> list[list[Line]]:
        """Returns what a client sends, as one lane of commands for each of its connections."""
        def few(name: re.Match[str]) -> str:
            """There are more of the collections n0, n1 and so on, since they are there to be created."""
            return f"{name[1]}{int(name[2]) % (call.objects * (3 if name[1] == 'n' else 1))}"

        def line() -> Line:
            name, = draw.choices(names, [1 if name in self.refused else 6 for name in names])
            text = GRAMMAR.expand(TEMPLATES[name], draw)
            return Line(re.sub(r"(?<=[.'])([cinorv])(\d+)\b", few, text) if call.objects else text, name)

        # The manual says that renames make a dump fail.
        renames = [*FAMILIES["renames"]][1:]
        names = [name for name in call.commands if not (in_backup and name in renames)] or ["insert"]
        lanes = draw.choice(LANES) if in_backup else 1
        return [[line() for _ in range(BURST_COMMANDS // lanes if in_backup else 1)] for _ in range(lanes)]

    def learn(self, acts: list[pb.Act]) -> None:
        for command in (act.command for act in acts if act.command):
            (self.refused.add if command.refused else self.refused.discard)(command.name)


class Commands:
    """The fixed mix. `focus` is a family, or "changing": then the first command after each backup selects one."""

    def __init__(self, focus: str) -> None:
        self._choices = CHANGING if focus == "changing" else [focus]
        self._focus: list[str] = []

    def draw(self, draw: random.Random, only_focus: bool = False) -> Line:
        first, *others = FAMILIES[draw.choice(self._choices)].values()
        candidate = [first, *(command for command in others if draw.random() < KEPT_SHARE)]
        focus = self._focus = self._focus or candidate
        family = focus if only_focus or draw.random() < FOCUS_SHARE else [*FAMILIES[draw.choice(COMMON)].values()]
        if only_focus and focus[0] in FAMILIES["renames"].values():
            family = focus[:1]  # The others would make the dump fail, as the manual says.
        return Line(GRAMMAR.expand(draw.choice(family), draw))

    def burst(self, draw: random.Random) -> list[list[Line]]:
        """Returns what a client sends during a backup, as one lane of commands for each of its connections."""
        if self._choices is CHANGING and draw.random() < SLOW_SHARE:
            slow_write = draw.choice(WORDS["slow_write"])
            return [[Line(GRAMMAR.expand(slow_write, draw)) for _ in range(BURST_COMMANDS)]]
        lanes = draw.choice(LANES)
        return [[self.draw(draw, only_focus=True) for _ in range(BURST_COMMANDS // lanes)] for _ in range(lanes)]

    def change_focus(self) -> None:
        self._focus = []


def carry_out(lanes: list[list[Line]], database: Any, deadline: float, goes_on: Callable[[], bool]) -> str:
    """Sends the lanes side by side, and returns what was sent. REQUIRES: Their lines come from this module."""
    doubts: list[PyMongoError] = []
    noted = notes()

    def send(lane: list[Line]) -> str:
        sent = []
        for text, name in lane:
            ending = ""
            try:
                with pymongo.timeout(time_left(deadline)):
                    eval(text, {**_names, "db": database})
            except PyMongoError as error:
                if not is_over(error):
                    doubts.append(error)
                ending = f" (error {getattr(error, 'code', type(error).__name__)})"
            noted.command(f"mongo {database.name}", text, name, refused=bool(ending))
            sent.append(text + ending)
            if doubts or not goes_on():
                break
        return "; ".join(sent)
    with ThreadPoolExecutor(len(lanes)) as pool:
        others = pool.map(send, lanes[1:])
        text = "; at the same time: ".join([send(lanes[0]), *others])
    if doubts:
        raise Uncertain(f"{text}: {reason(doubts[0])}")
    return text


def is_over(error: PyMongoError) -> bool:
    """Is it certain that the own command which raised this error changes nothing any more?"""
    if not isinstance(error, OperationFailure) or isinstance(error, WriteConcernError) or error.timeout:
        return False
    return error.code not in INTERRUPTIONS and not (error.details or {}).get("writeConcernErrors")
