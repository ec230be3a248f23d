# Writes OUTPUT, a C file with the commit that --version prints. The file is rewritten only when the commit changes, and only the three
# programs link it. The commit comes from COMMIT if it is set, then from `git archive`, then from the work tree in SOURCE.
cmake_minimum_required(VERSION 4.4)
set(archived "$Format:%H$")
if(NOT COMMIT AND archived MATCHES "^[0-9a-f]+$")
    set(COMMIT ${archived})
elseif(NOT COMMIT AND EXISTS ${SOURCE}/.git)
    execute_process(COMMAND git -C ${SOURCE} rev-parse HEAD OUTPUT_VARIABLE COMMIT OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
if(NOT COMMIT)
    set(COMMIT unknown)
endif()
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT "const char tocsin_commit[] = \"@COMMIT@\";\n" @ONLY)
