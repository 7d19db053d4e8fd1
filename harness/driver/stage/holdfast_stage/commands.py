"""The commands of holdfast-stage. They read lines of JSON, first the stage, and print one. Exit status 2 comes with a line for the user.

    begin OPTION... -- SCRIPT...   prints the first stage; with --save=COMMAND there is no script
    build WORK_DIRECTORY           makes the sandbox in which it runs look like the stage
    learn                          reads a RehearsedRun (stage.proto), and prints the next stage
    diagnose                       reads a campaign, and a plan, a violation and a cause for each failure; prints a ScriptVerdict
    check tracer|s3                says what this machine lacks

Each command imports only its own modules, since a user waits for a dozen of these starts.
"""
from __future__ import annotations

import json
import sys

from holdfast_stage import source
from holdfast_stage.stage import CannotTest, Stage


def main(arguments: list[str]) -> int:
    stage = Stage()
    try:
        inputs = [] if arguments[:1] in ([], ["begin"], ["check"]) else [json.loads(line) for line in sys.stdin.buffer]
        stage = Stage.from_json(inputs.pop(0)) if inputs else stage
        source.COMMANDS |= {"--save": stage.save, "--restore": stage.restore}
        match arguments:
            case ["begin", *options]:
                from holdfast_stage.first_stage import first_stage
                print(first_stage(options).to_json())
            case ["build", work_directory]:
                from holdfast_stage.machine import build
                build(stage, work_directory)
            case ["learn"]:
                from holdfast_stage.rehearsal import learn
                from holdfast_stage.rehearsed_run import Run
                learn(stage, Run(**inputs[0]))
                print(stage.to_json())
            case ["diagnose"]:
                from holdfast_stage.verdict import verdict
                print(json.dumps(verdict(stage, inputs[0], inputs[1:])))
            case ["check", need]:
                from holdfast_stage.installed import s3_server, tracer
                {"tracer": tracer, "s3": s3_server}[need]()
            case _:
                raise CannotTest("Holdfast starts this program itself.")
    except CannotTest as reason:
        print(stage.shown(str(reason)))
        return 2
    return 0
