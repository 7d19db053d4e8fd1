"""Translates between the classes of messages.py and protobuf's JSON mapping. Unknown fields are ignored."""
from __future__ import annotations

import dataclasses
import functools
import json
import typing
from collections.abc import Callable, Mapping

from holdfast_sdk.messages import Request

Reader = Callable[[object], object]


def read_request(fields: Mapping[str, object]) -> Request:
    return typing.cast(Request, _read_message(Request, fields))


def write(answer: Mapping[str, object]) -> str:
    """Returns one line without its end. Fields of messages that have their defaults are left out."""
    return json.dumps(answer, default=lambda message: {name.rstrip("_"): value for name, value in vars(message).items()
                                                       if value and value != getattr(type(message), name, None)})


def _read_message(message: type, fields: object) -> object:
    readers, given = _readers_of(message), typing.cast(Mapping[str, object], fields)
    return message(**{readers[key][0]: readers[key][1](value) for key, value in given.items() if key in readers})


@functools.cache
def _readers_of(message: type) -> dict[str, tuple[str, Reader]]:
    """Returns the attribute and the reader for each field of the JSON object."""
    return {name.rstrip("_"): (name, _reader(kind)) for name, kind in typing.get_type_hints(message).items()}


def _reader(kind: type) -> Reader:
    parts = typing.get_args(kind)
    if type(None) in parts:
        return _reader(parts[0])
    if dataclasses.is_dataclass(kind):
        return functools.partial(_read_message, kind)
    if typing.get_origin(kind) is list:
        read = _reader(parts[0])
        return lambda values: [read(value) for value in typing.cast(list[object], values)]
    if kind is int:
        return lambda value: int(str(value))  # Numbers of 64 bits come as strings.
    return lambda value: value
