# ctest reads this file before it runs any test, so that the tests use the Python and the libraries that tests/tools installs.
get_filename_component(tools ${CMAKE_CURRENT_LIST_DIR}/../build/tools/bin ABSOLUTE)
set(ENV{PATH} "${tools}:$ENV{PATH}")
