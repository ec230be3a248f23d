# Runs the phases of tests/run, some of them in the background, and records their times in build/times.

started=$(date +%s)
times=$PWD/build/times
declare -A job_pids is_filler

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
    : >"$times/$1.log" # await_jobs may open the file before the job has started.
    setsid --wait env --default-signal=INT,QUIT bash -uc '"$@"' "$@" >"$times/$1.log" 2>&1 </dev/null &
    job_pids[$1]=$!
}

# set_niceness VALUE PID: Sets the priority of a job's session, and of its processes for kernels that don't schedule by session.
set_niceness() {
    local _
    # shellcheck disable=SC2046 # One argument for each process.
    renice "$1" -p $(pgrep --session "$2") || true # Only root can raise a process's priority.
    for _ in 1 2 3 4 5; do                         # Other users can change one session every 100 ms.
        if [ ! -e "/proc/$2/autogroup" ] || echo "$1" >"/proc/$2/autogroup"; then break; fi
        sleep 0.1
    done
} >/dev/null 2>&1

at_low_priority() {
    set_niceness 10 $$
    "$@"
}

# start_filler NAME COMMAND…: Starts a job that fills the time in which the tests wait. It has a tenth of the normal weight until it is
# awaited. At idle priority, other programs on the machine would starve it.
start_filler() {
    start_job "$1" at_low_priority "${@:2}"
    is_filler[$1]=1
}

# after_job PID COMMAND…: Runs a command once the job with that process ID has ended.
after_job() {
    tail --follow --sleep-interval=0.2 --pid="$1" /dev/null
    "${@:2}"
}

# await_jobs NAME…: Waits for the jobs and prints their output, without the tests that passed. Fails if any job failed.
await_jobs() {
    local name status=0
    for name in "$@"; do
        [ -z "${is_filler[$name]-}" ] || set_niceness "$(nice)" "${job_pids[$name]}"
    done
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
export -f phase set_niceness at_low_priority after_job
