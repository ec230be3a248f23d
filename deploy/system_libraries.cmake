# Makes tools from conda-forge build against the system's libraries instead of the copies in their own environment. Include this file
# before project(). To build an earlier release with these tools, name this file in CMAKE_PROJECT_INCLUDE_BEFORE.
block(PROPAGATE CMAKE_IGNORE_PREFIX_PATH CMAKE_C_FLAGS CMAKE_CXX_FLAGS CMAKE_BUILD_RPATH)
    # CMake searches its own prefix and those on the PATH, where conda has OpenSSL, curl, zlib and SQLite.
    cmake_path(GET CMAKE_COMMAND PARENT_PATH cmake_directory)
    string(REPLACE ":" ";" directories "${cmake_directory}:$ENV{PATH}")
    foreach(directory IN LISTS directories)
        cmake_path(GET directory PARENT_PATH prefix)
        if(NOT EXISTS "${prefix}/conda-meta")
            continue()
        endif()
        list(APPEND CMAKE_IGNORE_PREFIX_PATH "${prefix}")
        foreach(name IN ITEMS CFLAGS CXXFLAGS LDFLAGS CMAKE_PREFIX_PATH PKG_CONFIG_PATH) # Activating an environment can set these.
            string(FIND "$ENV{${name}}" "${prefix}" position)
            if(position GREATER_EQUAL 0)
                unset(ENV{${name}})
            endif()
        endforeach()
    endforeach()

    if(CMAKE_C_COMPILER)
        set(compiler ${CMAKE_C_COMPILER})
    elseif(NOT "$ENV{CC}" STREQUAL "")
        separate_arguments(compiler UNIX_COMMAND "$ENV{CC}")
    else()
        set(compiler cc)
    endif()
    execute_process(COMMAND ${compiler} -print-sysroot OUTPUT_VARIABLE sysroot OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
    if(sysroot MATCHES "([^/]+)-conda-linux-gnu/sysroot$")
        # conda's linker does not search Debian's multiarch directory for the dependencies of a library.
        add_link_options("LINKER:-rpath-link,${CMAKE_SYSROOT}/usr/lib/${CMAKE_MATCH_1}-linux-gnu")

        # conda's GCC has its own glibc, and its specs add the environment to the include path, the library path and the RPATH.
        execute_process(COMMAND ${compiler} -print-file-name=builtin.specs OUTPUT_VARIABLE specs OUTPUT_STRIP_TRAILING_WHITESPACE)
        set(flags "\"-specs=${specs}\" ")
        if(NOT CMAKE_SYSROOT)
            string(APPEND flags "--sysroot=/ ")
        endif()
        set(CMAKE_C_FLAGS "$ENV{CFLAGS}" CACHE STRING "Flags for the C compiler")
        set(CMAKE_CXX_FLAGS "$ENV{CXXFLAGS}" CACHE STRING "Flags for the C++ compiler")
        string(PREPEND CMAKE_C_FLAGS "${flags}")
        string(PREPEND CMAKE_CXX_FLAGS "${flags}")

        # Programs in the build directory load GCC's runtime libraries from a directory that has no other libraries.
        set(runtime ${CMAKE_BINARY_DIR}/gcc-runtime)
        file(GLOB libraries ${sysroot}/../../lib/lib[at]san.so.* ${sysroot}/../../lib/libubsan.so.* ${sysroot}/../../lib/libstdc++.so.6)
        file(MAKE_DIRECTORY ${runtime})
        foreach(library IN LISTS libraries)
            cmake_path(GET library FILENAME name)
            file(CREATE_LINK ${library} ${runtime}/${name} SYMBOLIC)
        endforeach()
        list(APPEND CMAKE_BUILD_RPATH ${runtime})
    endif()
endblock()
