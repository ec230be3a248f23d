# Runs the phases of tests/run, some of them in the background, and records their times in build/times.

started=$(date +%s)
times=$PWD/build/times
declare -A job_pids

# phase NAME COMMAND…: Runs a command, and records its start, its duration and its CPU time.
phase() {
    local start=$(($(date +%s) - started))
    local TIMEFORMAT="$start %0R %0U %0S $1"
    printf '== %4ds  %s\n' "$start" "$1"
    (time "${@:2}" 2>&3) 3>&2 2>>"$times/phases" # Without the subshell, a job that ends meanwhile would add its CPU time.
}

# start_job NAME COMMAND…: Runs a command or an exported function in the background, with its output in build/times/NAME.log. It gets
# its own session, because the kernel divides CPU time among sessions first.
start_job() {
    setsid --wait env --default-signal=INT,QUIT bash -uc '"$@"' "$@" >"$times/$1.log" 2>&1 </dev/null &
    job_pids[$1]=$!
}

# idle COMMAND…: Runs the command of a job at idle priority, so that it delays no test.
idle() {
    { renice -n 19 $$; chrt --idle --pid 0 $$; echo 19 >/proc/self/autogroup; } >/dev/null 2>&1
    "$@"
}

# await_jobs NAME…: Waits for the jobs and prints their output, without the tests that passed. Fails if any job failed.
await_jobs() {
    local name status=0
    for name in "$@"; do
        tail -n +1 --follow --sleep-interval=0.2 --pid="${job_pids[$name]}" "$times/$name.log" |
            grep --text --line-buffered -vE '^ +Start +[0-9]+: |Test +#[0-9]+: .* Passed +[0-9.]+ sec$' || true
        wait "${job_pids[$name]}" || status=1
        unset "job_pids[$name]"
    done
    return "$status"
}

# Interrupts the jobs as Ctrl-C would, so that the tests stop their daemons.
stop_jobs() {
    local pid
    for pid in "${job_pids[@]}"; do
        kill -INT -- "-$pid" 2>/dev/null || true
    done
}

rm -rf "$times"
mkdir -p "$times"
trap stop_jobs EXIT
export started times
export -f phase idle
