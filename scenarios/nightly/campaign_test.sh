#!/usr/bin/env bash
# The tasks of a Slurm array run all parts of a campaign, each once, whatever their numbers are, and the last one merges
# them. A small program stands for `holdfast` and writes down its arguments.
set -euo pipefail
script=$(dirname "${BASH_SOURCE[0]}")/campaign.sbatch
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

cat >"$work/holdfast" <<'END'
#!/usr/bin/env bash
echo "$@" >>"$(dirname "$0")/calls"
END
chmod +x "$work/holdfast"

# run_task JOB TASK COUNT
run_task() {
  env HOLDFAST="$work/holdfast" HOLDFAST_OUT="$work/out" SLURM_ARRAY_JOB_ID="$1" SLURM_ARRAY_TASK_ID="$2" \
    SLURM_ARRAY_TASK_COUNT="$3" SLURM_ARRAY_TASK_MIN=1 bash "$script"
}

# expect WHAT TEXT: the calls since the last time contain the text.
expect() {
  grep -qF -- "$2" "$work/calls" && return
  printf '%s: "%s" is missing in\n%s\n' "$1" "$2" "$(cat "$work/calls")" >&2
  exit 1
}

for job in 7 8; do # two nights in one folder
  : >"$work/calls"
  run_task $job 1 2
  expect "the first task" --shard=1/2
  run_task $job 1 2
  [ "$(grep -c -- --shard=1/2 "$work/calls")" -eq 2 ] || { echo "a task that was started again has another part" >&2; exit 1; }
  run_task $job 3 2
  expect "a gap in the numbers" --shard=2/2
  expect "the last task" "merge $work/out/part-1 $work/out/part-2 --out=$work/out/night"
done
if run_task 8 5 2 2>"$work/refusal" || ! grep -q "no part of 2 is free" "$work/refusal"; then
  echo "a third task of two was not refused" >&2
  exit 1
fi
