"""One run of a rehearsal, with the records and the files that it has left."""
from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from holdfast_stage import source


@dataclass
class Run:
    """RehearsedRun of stage.proto."""

    work_directory: str
    has_server: bool
    succeeded: bool
    complaint: str
    changed_files: list[str]
    backup_files: list[str]

    def record(self, name: str) -> str:
        return source.text_of(f"{self.work_directory}/stage/{name}")

    def output(self) -> str:
        return source.text_of(self.work_directory + ("/command/output" if self.has_server else "/output"))

    def files(self) -> dict[str, int]:
        """Returns all that the nights have left, with the time of its last change."""
        kept = [path for folder in ("stage-buckets", "repository") for path in Path(self.work_directory, folder).rglob("*")]
        return {str(path): path.stat().st_ctime_ns for path in (*map(Path, self.changed_files), *kept)
                if path.is_file() and not path.is_symlink()}
