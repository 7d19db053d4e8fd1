"""Finds the programs of this machine that a stage needs."""
from __future__ import annotations

import glob
import os
import shutil
import subprocess
from pathlib import Path

from holdfast_stage.stage import CannotTest

HERE = Path(__file__).resolve().parent


def folder_of(system: str) -> str:
    """./dev installs what Debian lacks into a folder above the build."""
    return next(filter(os.path.isdir, (f"{folder}/systems/{system}/bin" for folder in HERE.parents)), "")


def _search_path() -> list[str]:
    of_postgres = sorted(glob.glob("/usr/lib/postgresql/*/bin"), key=lambda path: -float(path.split("/")[-2]))
    return [*os.get_exec_path(), "/usr/sbin", "/sbin", *of_postgres, *filter(None, [folder_of("s3")])]


def find(program: str) -> str:
    return shutil.which(program, path=":".join(_search_path())) or ""


def output_of(*words: str) -> str:
    return subprocess.run(words, capture_output=True, text=True, errors="replace", check=False).stdout if words[0] else ""


def tracer() -> str:
    if path := find("strace"):
        return path
    raise CannotTest("the rehearsal of a script needs strace; run: apt-get install strace")


def s3_server() -> str:
    for folder in _search_path():
        if os.access(f"{folder}/rclone", os.X_OK) and "--auth-key" in output_of(f"{folder}/rclone", "serve", "s3", "--help"):
            return f"{folder}/rclone"
    raise CannotTest("the server of S3 is rclone 1.65 or later, which is not in PATH; run: "
                     "micromamba create -p ~/rclone -c conda-forge rclone && export PATH=~/rclone/bin:$PATH")


def postgres_major() -> str:
    """Returns the major version of the server that the driver takes."""
    named = shutil.which("postgres", path=os.environ.get("HOLDFAST_PROGRAMS", ""))
    debian = [path.split("/")[-3] for path in glob.glob("/usr/lib/postgresql/*/bin/postgres")]
    if debian and not named:
        return max(debian, key=float)
    return output_of(named or find("postgres"), "--version").partition(") ")[2].partition(".")[0] or "15"
