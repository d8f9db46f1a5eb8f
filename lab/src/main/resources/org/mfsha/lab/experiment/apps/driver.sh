# Runs one phase of an application of `make apps`. Application.java appends this file to the application's script.
#   run.sh prepare|work|verify CLIENT DIR STATE
# DIR is the application's directory on MooseFS. STATE is a local directory, which takeovers do not affect.
#
# The application's script defines the following. The functions run in DIR and fail at the first command that fails.
#   UNITS          the amount of work in one step
#   prepare        creates the data
#   step N         does one step of work (N = 1, 2, ...); prints one line of data for verify
#   verify         checks the data against STATE/done.*; its last line of output is shown in the table
#   start, finish  optional: run before the first and after the last step
#
# Files in STATE:
#   done.CLIENT      "N UNITS OUTPUT" for each successful step
#   errors           one line for each failed step
#   stop             created by the caller to end the work phase
#   ok.PHASE.CLIENT  created when the phase has succeeded
set -euo pipefail
shopt -s inherit_errexit
export LC_ALL=C
PHASE=$1 CLIENT=$2 DIR=$3 STATE=$4

fail() { echo "$*" >&2; exit 1; }

# expect WHAT EXPECTED ACTUAL
expect() { [ "$2" = "$3" ] || fail "$1: expected '$2', found '${3//$'\n'/ }'"; }

work() {
    local n=0 output status
    if declare -F start >/dev/null; then start; fi
    until [ -e "$STATE/stop" ]; do
        n=$((n + 1))
        # Not `if` or `||`: bash would ignore errexit inside the step.
        set +e
        output=$(set -e; step $n 2>"$STATE/stderr.$CLIENT")
        status=$?
        set -e
        if [ $status -eq 0 ]; then
            echo "$n $UNITS $output" >>"$STATE/done.$CLIENT"
        else
            cat "$STATE/stderr.$CLIENT"
            echo "step $n on $CLIENT exited with $status: $(tail -n 3 "$STATE/stderr.$CLIENT" | tr '\n' ' ')" >>"$STATE/errors"
            sleep 1 # limits the rate of a persistent error
        fi
    done
    if declare -F finish >/dev/null; then finish; fi
}

mkdir -p "$DIR"
cd "$DIR"
"$PHASE"
touch "$STATE/ok.$PHASE.$CLIENT"
