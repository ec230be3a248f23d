# Rejects compilers that are too old. Include this file after project().
block()
    execute_process(
        COMMAND ${CMAKE_COMMAND} -E env
            "CC=${CMAKE_C_COMPILER}${CMAKE_C_COMPILER_ARG1}" "CXX=${CMAKE_CXX_COMPILER}${CMAKE_CXX_COMPILER_ARG1}"
            bash -ec [[
                . "$0"
                tool_problems gcc | grep . || exit 0
                echo "Install the tools from conda-forge with micromamba:"
                echo "  $(toolchain_command)"
                printf '  export PATH=%q:$PATH\n' "$TOOLCHAIN/bin"
            ]] ${CMAKE_CURRENT_LIST_DIR}/lib/toolchain.sh
        OUTPUT_VARIABLE problems COMMAND_ERROR_IS_FATAL ANY)
    if(problems)
        message(FATAL_ERROR "Cannot build tocsin because these compilers are too old:\n${problems}"
            "Then run cmake again with --fresh, because the build directory remembers its compilers.")
    endif()
endblock()
