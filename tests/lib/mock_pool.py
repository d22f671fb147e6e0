# SPDX-License-Identifier: Apache-2.0
"""A batch system whose jobs are processes of this machine."""

# Arguments for jobs that are listed until they are cancelled, which removes their JOB.pid.
UNTIL_CANCELLED = {"status": '[ "$pid" ] && state=runs', "cancel": 'kill $pid; rm "$top/$name.pid"'}


def pool_program(*, idle_s: int = 60, ask: str = "", job: str = "", job_id: str = "$!",
                 look: str = "", find: str = "", status: str = "",
                 cancel: str = "kill $pid") -> str:
    """The text of a pool program, which keeps JOB.pid and JOB.log beside itself.

    The strings are shell code. `ask` and `look` run first in those calls, and `job` in the job.
    For each job $name, `find` may change $pid, and `status` $state, $id and $reason."""
    return rf"""#!/bin/bash
top=$(cd "$(dirname "$0")" && pwd); verb=$1; shift
find_job() {{
    pid=$(cat "$top/$name.pid" 2>/dev/null)
    {find}
}}
case $verb in
ask) {ask}
    ( {job}
      exec setsid bash -c "$WINNOW_BEFORE"'
          exec "$WINNOW_PROGRAM" agent --slots 1 --idle-exit {idle_s}s --work-dir "$1"' \
          bash "$top/agent-$WINNOW_JOB"
    ) </dev/null >"$top/$WINNOW_JOB.log" 2>&1 &
    echo $! >"$top/$WINNOW_JOB.pid"
    echo "{job_id}" ;;
look) {look}
    for name; do
        find_job; id=$pid
        # A killed coordinator may ask about a job that it never submitted.
        grep -qs '^State:.[^ZX]' "/proc/${{pid:-none}}/status" && state=runs || state=ended
        {status}
        printf '%s\t%s\t%s\t%s\n' "$name" $state "$id" "$reason"
    done ;;
back) for name; do find_job; {cancel}; done 2>/dev/null; true ;;
esac
"""
