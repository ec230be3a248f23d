# ctest reads this file before it runs any test, so that the tests use the Python and the libraries that tests/tools installs.
get_filename_component(tools ${CMAKE_CURRENT_LIST_DIR}/../build/tools/bin ABSOLUTE)
set(ENV{PATH} "${tools}:$ENV{PATH}")
set(ENV{PYTEST_DISABLE_PLUGIN_AUTOLOAD} 1) # No test needs the plugins of other libraries, and each pytest process would import them.
