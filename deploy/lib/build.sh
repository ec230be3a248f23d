# Builds a CMake preset and shows its progress. The full output goes to build/PRESET.log. Sourced by deploy/quickstart and tests/run.

# build_progress: Reads ninja's output and prints its progress. Updates one line on a terminal, and otherwise prints every 30 seconds.
build_progress() {
    local line at shown=$SECONDS
    while IFS= read -r line; do
        case $line in
        '['*'] '*) at=${line%%]*}] ;;
        *) continue ;;
        esac
        if [ -t 1 ]; then
            printf '\r    %s ' "$at"
        elif [ $((SECONDS - shown)) -ge 30 ]; then
            shown=$SECONDS
            printf '    %s\n' "$at"
        fi
    done
    if [ -t 1 ]; then
        printf '\r\033[K'
    fi
}

# build_preset PRESET [TARGET…]: Builds the given targets, or all targets if none are given.
build_preset() {
    local preset=$1 log=build/$1.log configure=(cmake)
    shift
    mkdir -p build
    # Adding a compiler launcher to an existing build directory would recompile everything.
    [ ! -f "build/$preset/build.ninja" ] || configure=(env -u CMAKE_C_COMPILER_LAUNCHER -u CMAKE_CXX_COMPILER_LAUNCHER cmake)
    if ! "${configure[@]}" --preset "$preset" >"$log" 2>&1; then
        tail -n 30 "$log" >&2
    elif (
        set -o pipefail
        NINJA_STATUS='[%f/%t] ' cmake --build --preset "$preset" ${1:+--target "$@"} 2>&1 | tee -a "$log" | build_progress
    ); then
        return 0
    else # Show the errors without the progress lines.
        sed '1,/^-- Build files have been written/d; /^\[[0-9]*\/[0-9]*\] /d' "$log" | tail -n 40 >&2
    fi
    echo "the build failed; see $log for the full output" >&2
    return 1
}
