# Checks the versions of the build tools. Sourced by deploy/quickstart, deploy/package, deploy/archive and tests/run.

GCC_REQUIRED=16 CLANG_REQUIRED=22 CMAKE_REQUIRED=4.4 PYTHON_REQUIRED=3.15 NODE_REQUIRED=26
TOOLCHAIN=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")/.cache/toolchain

# toolchain_command: Prints the command that installs all build tools in $TOOLCHAIN.
toolchain_command() {
    printf 'micromamba create -y -p %q -c conda-forge --override-channels %s\n' "$TOOLCHAIN" \
        "gcc=$GCC_REQUIRED gxx=$GCC_REQUIRED cmake=$CMAKE_REQUIRED python=$PYTHON_REQUIRED nodejs=$NODE_REQUIRED"
}

# version_problem LABEL PRODUCT REQUIRED OUTPUT: Prints a line unless the first version number in OUTPUT is at least REQUIRED.
version_problem() {
    if [[ ! $4 =~ [0-9]+(\.[0-9]+)+ ]]; then
        echo "  $1: not found, but $2 $3 or later is required"
    elif ! printf '%s\n' "$3" "${BASH_REMATCH[0]}" | sort --version-sort --check=quiet; then
        echo "  $1: found $2 ${BASH_REMATCH[0]}, but $2 $3 or later is required"
    fi
}

# compiler_problem LABEL LANGUAGE COMMAND: As in CC and CXX, COMMAND can include arguments.
compiler_problem() {
    local macros
    macros=$($3 -dM -E -x "$2" /dev/null 2>/dev/null) || macros=
    if [[ $macros == *__clang_version__* ]]; then
        version_problem "$1 ($3)" clang "$CLANG_REQUIRED" "${macros#*__clang_version__}"
    else
        version_problem "$1 ($3)" GCC "$GCC_REQUIRED" "${macros#*__VERSION__}"
    fi
}

# tool_problems NAME…: Prints a line for each tool that is missing or too old. The names are gcc, cmake, python and node.
tool_problems() {
    local name
    for name in "$@"; do
        case $name in
        gcc) # CMake chooses the same compilers.
            compiler_problem "C compiler" c "${CC:-cc}"
            compiler_problem "C++ compiler" c++ "${CXX:-c++}"
            ;;
        cmake) version_problem cmake CMake "$CMAKE_REQUIRED" "$(cmake --version 2>/dev/null)" ;;
        python) version_problem python3 Python "$PYTHON_REQUIRED" "$(python3 --version 2>/dev/null)" ;;
        node) version_problem node Node.js "$NODE_REQUIRED" "$(node --version 2>/dev/null)" ;;
        *) echo "  $name: unknown tool" ;;
        esac
    done
}

# require_tools NAME…: Puts the tools in $TOOLCHAIN first on the PATH if they are installed. Exits if a named tool is missing or too old.
require_tools() {
    local problems
    [ ! -d "$TOOLCHAIN/bin" ] || export PATH=$TOOLCHAIN/bin:$PATH
    problems=$(tool_problems "$@")
    [ -n "$problems" ] || return 0
    {
        echo "cannot continue because these tools are missing or too old:"
        echo "$problems"
        echo "Install the tools from conda-forge with micromamba, and then try again:"
        echo "  $(toolchain_command)"
        [[ -z ${CC-}${CXX-} || $problems != *compiler* ]] || echo "  unset CC CXX"
    } >&2
    exit 1
}
