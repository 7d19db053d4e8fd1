"""What the sample databases for tests of users' backups share; see `populate` in driver.proto."""
from __future__ import annotations

from collections.abc import Iterable
from typing import TypeVar

from holdfast_sdk.messages import Description, Objects
from holdfast_sdk.outcomes import Refused

Sample = TypeVar("Sample")

_SCOPES = ["covers_missing", "rows", "database", "server"]


def required(sample: Sample | None) -> Sample:
    """Returns the driver's sample, which it has if `node` has named a scope."""
    if sample is None:
        raise Refused("this run has no sample database")
    return sample


def kinds_within(kinds: Iterable[Description.ObjectKind], covers: str) -> set[str]:
    return {kind.name for kind in kinds if _SCOPES.index(kind.covers) <= _SCOPES.index(covers)}


def covered(objects: Iterable[Objects.Object], kinds: Iterable[Description.ObjectKind], covers: str) -> Objects:
    """Returns the answer to `survey`: those of the objects whose kinds lie within the scope."""
    names = kinds_within(kinds, covers)
    return Objects([one for one in objects if one.kind in names])
