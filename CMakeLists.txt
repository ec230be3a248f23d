cmake_minimum_required(VERSION 4.4)
include(deploy/system_libraries.cmake)
project(tocsin VERSION 0.8.0 LANGUAGES C CXX)
include(deploy/check_compilers.cmake)

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS ON)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # No source uses modules, and clang would need an additional program for the scan.
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
option(TOCSIN_WERROR "Warnings are errors" ON)
option(TOCSIN_SANITIZE "AddressSanitizer and UndefinedBehaviorSanitizer" OFF)
option(TOCSIN_FUZZ "Build the fuzz targets with libFuzzer (clang)" OFF)
option(TOCSIN_ARCHIVE "Link the programs for a release archive (set by deploy/archive)" OFF)
option(BUILD_TESTING "Build the tests, too" ON)

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(CURL REQUIRED)
find_package(ZLIB REQUIRED)
pkg_check_modules(LIBEVENT REQUIRED IMPORTED_TARGET libevent libevent_openssl libevent_pthreads)
pkg_check_modules(JSONC REQUIRED IMPORTED_TARGET json-c)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
pkg_check_modules(SQLITE REQUIRED IMPORTED_TARGET sqlite3)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(XXHASH REQUIRED libxxhash) # Only its header is used.
find_library(UNISTRING unistring REQUIRED) # libunistring has no pkg-config file.
find_library(WSLAY wslay REQUIRED) # Debian's wslay has none either.
# The pkg-config file of cjose also links Jansson, which has functions with the same names as json-c.
find_library(CJOSE cjose REQUIRED)
pkg_check_modules(CRYPT REQUIRED IMPORTED_TARGET libcrypt)
pkg_check_modules(PQ REQUIRED IMPORTED_TARGET libpq)

# Compiler flags shared by the libraries and executables. Assertions stay enabled in every build type.
add_library(tocsin_flags INTERFACE)
target_include_directories(tocsin_flags INTERFACE ${CMAKE_SOURCE_DIR})
target_compile_definitions(tocsin_flags INTERFACE _GNU_SOURCE TOCSIN_VERSION="${PROJECT_VERSION}")
string(REPLACE "-DNDEBUG" "" CMAKE_C_FLAGS_RELEASE "${CMAKE_C_FLAGS_RELEASE}")
string(REPLACE "-DNDEBUG" "" CMAKE_CXX_FLAGS_RELEASE "${CMAKE_CXX_FLAGS_RELEASE}")

set(warnings
    -Wall -Wextra -Wshadow -Wundef -Wvla -Wformat=2 -Wpointer-arith -Wcast-qual -Wwrite-strings -Wimplicit-fallthrough
    -Wconversion -Wno-sign-conversion -Wno-missing-field-initializers)
set(c_warnings -Wstrict-prototypes -Wold-style-definition -Wmissing-prototypes)
if(CMAKE_C_COMPILER_ID STREQUAL "GNU")
    list(APPEND warnings -Wduplicated-cond -Wlogical-op -Wno-format-truncation)
endif()
if(TOCSIN_WERROR)
    list(APPEND warnings -Werror)
endif()
target_compile_options(tocsin_flags INTERFACE ${warnings}
    "$<$<COMPILE_LANGUAGE:C>:${c_warnings}>"
    "$<$<COMPILE_LANGUAGE:C>:SHELL:-include ${CMAKE_SOURCE_DIR}/common/base/banned.h>"
    -fno-strict-aliasing -ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64") # Nodes must compute the same results on every architecture.
    target_compile_options(tocsin_flags INTERFACE -fsigned-char -ffp-contract=off)
endif()
if(TOCSIN_SANITIZE)
    target_compile_options(tocsin_flags INTERFACE -fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer)
    target_link_options(tocsin_flags INTERFACE -fsanitize=address,undefined)
    # The tests start thousands of processes, and each would have to relocate the sanitizers' metadata.
    target_compile_options(tocsin_flags INTERFACE -fno-pie)
    target_link_options(tocsin_flags INTERFACE -no-pie)
endif()
if(TOCSIN_FUZZ)
    target_compile_options(tocsin_flags INTERFACE -fsanitize=fuzzer-no-link)
endif()
if(CMAKE_BUILD_TYPE STREQUAL "Release")
    target_compile_options(tocsin_flags INTERFACE -g -fPIE -fstack-protector-strong -fstack-clash-protection
        -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3)
    target_link_options(tocsin_flags INTERFACE -pie -Wl,-z,relro,-z,now)
endif()

# Use a faster linker for debug builds and tests if one works. With hundreds of test executables, GNU ld would account for a third of the
# build time. Debian 13's mold cannot read the linker scripts of GCC 16.
if(NOT TOCSIN_FUZZ AND NOT CMAKE_EXE_LINKER_FLAGS MATCHES "-fuse-ld=")
    include(CheckLinkerFlag)
    foreach(linker IN ITEMS mold gold)
        check_linker_flag(C -fuse-ld=${linker} TOCSIN_HAS_${linker})
        if(TOCSIN_HAS_${linker})
            set(TOCSIN_FAST_LINKER -fuse-ld=${linker})
            break()
        endif()
    endforeach()
endif()
if(CMAKE_BUILD_TYPE STREQUAL "Debug")
    add_link_options(${TOCSIN_FAST_LINKER})
endif()

# Defines a static library from all source files under the given directories, so new files there are built automatically. The
# tidy_unbuilt test reports source files that are not part of any target.
function(tocsin_library name)
    set(sources)
    foreach(folder IN LISTS ARGN)
        file(GLOB_RECURSE found CONFIGURE_DEPENDS ${folder}/*.c ${folder}/*.cc)
        list(APPEND sources ${found})
    endforeach()
    list(FILTER sources EXCLUDE REGEX "/main\\.c$") # A main.c belongs to an executable.
    if(NOT sources)
        file(WRITE ${CMAKE_BINARY_DIR}/${name}_empty.c "typedef int empty;\n")
        set(sources ${CMAKE_BINARY_DIR}/${name}_empty.c)
    endif()
    add_library(${name} STATIC ${sources})
    target_link_libraries(${name} PUBLIC tocsin_flags)
endfunction()

# The libraries form layers, and each links only against lower layers: base <- core <- io <- daemon <- executables.
tocsin_library(base common/base)
target_link_libraries(base PUBLIC PkgConfig::JSONC PkgConfig::YAML PkgConfig::RE2 OpenSSL::Crypto ${UNISTRING})
tocsin_library(core common/core)
target_link_libraries(core PUBLIC base ZLIB::ZLIB)
# Every file is served as /web/NAME, whichever directory it is in. Its URL then stays the same across releases, which matters behind a
# load balancer during an upgrade.
file(GLOB_RECURSE web CONFIGURE_DEPENDS common/web/*)
set(web_arrays "")
set(web_rows "")
set(flatten_imports ${CMAKE_SOURCE_DIR}/common/core/web/flatten_imports.sed)
set(strip_comments ${CMAKE_SOURCE_DIR}/common/core/web/strip_comments.sed)
foreach(source IN LISTS web)
    cmake_path(GET source FILENAME name)
    if("${CMAKE_BINARY_DIR}/web/${name}" IN_LIST served)
        message(FATAL_ERROR "Two files in common/web are named ${name}, so they would have the same URL. Rename one of them.")
    endif()
    set(filter cat)
    if(name MATCHES "\\.(js|css)$")
        set(filter sed -f ${flatten_imports} -f ${strip_comments})
    endif()
    list(APPEND served ${CMAKE_BINARY_DIR}/web/${name})
    string(REPLACE "." "_" array web_${name})
    string(REPLACE "." ", " stem_and_extension ${name})
    string(APPEND web_arrays "static const unsigned char ${array}[] = {\n#embed \"web/${name}\" suffix(,)\n0};\n")
    string(APPEND web_rows " X(${stem_and_extension})")
    add_custom_command(OUTPUT web/${name} COMMAND ${filter} ${source} > web/${name}
        DEPENDS ${source} ${flatten_imports} ${strip_comments} VERBATIM)
endforeach()
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/web)
file(CONFIGURE OUTPUT web_files.inc CONTENT "${web_arrays}#define WEB_FILES(X)${web_rows}\n")
add_custom_target(web_files DEPENDS ${served}) # The linters build only this target.
add_dependencies(core web_files)
set_source_files_properties(common/core/web/assets.c PROPERTIES OBJECT_DEPENDS "${served}" INCLUDE_DIRECTORIES ${CMAKE_BINARY_DIR})
tocsin_library(edge_core edge/core)
target_link_libraries(edge_core PUBLIC core PkgConfig::LZ4)
tocsin_library(global_core global/core)
target_link_libraries(global_core PUBLIC core ${CJOSE} PkgConfig::LZ4)
tocsin_library(io common/io)
target_link_libraries(io PUBLIC core PkgConfig::LIBEVENT CURL::libcurl OpenSSL::SSL PkgConfig::SQLITE PkgConfig::CRYPT
                                PkgConfig::LZ4 ZLIB::ZLIB ${WSLAY} Threads::Threads)
tocsin_library(daemon common/daemon)
target_link_libraries(daemon PUBLIC core io)
tocsin_library(global_io global/io)
target_link_libraries(global_io PUBLIC global_core io PkgConfig::PQ)

set(TOCSIN_COMMIT "" CACHE STRING "The commit that --version prints, if the sources are neither a clone nor from git archive")
add_custom_target(find_commit BYPRODUCTS ${CMAKE_BINARY_DIR}/commit.c
    COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR} -DOUTPUT=${CMAKE_BINARY_DIR}/commit.c -DCOMMIT=${TOCSIN_COMMIT}
            -P ${CMAKE_SOURCE_DIR}/deploy/commit.cmake COMMENT "Finding the commit" VERBATIM)
add_library(commit OBJECT ${CMAKE_BINARY_DIR}/commit.c)
add_dependencies(commit find_commit)
set_target_properties(commit PROPERTIES POSITION_INDEPENDENT_CODE ON)

add_library(arc4random OBJECT EXCLUDE_FROM_ALL deploy/archive-files/arc4random.c)
target_link_libraries(arc4random PRIVATE tocsin_flags)

function(tocsin_program name)
    set(sources)
    foreach(pattern IN LISTS ARGN)
        file(GLOB found CONFIGURE_DEPENDS ${pattern})
        list(APPEND sources ${found})
    endforeach()
    if(NOT sources)
        file(WRITE ${CMAKE_BINARY_DIR}/${name}_main.c "int main(void)\n{\n    return 0;\n}\n")
        set(sources ${CMAKE_BINARY_DIR}/${name}_main.c)
    endif()
    add_executable(${name} ${sources})
    target_link_libraries(${name} PRIVATE commit)
    if(TOCSIN_ARCHIVE)
        target_link_libraries(${name} PRIVATE arc4random)
        # --disable-new-dtags writes an RPATH, which also applies to the dependencies of the bundled libraries. A RUNPATH would not.
        target_link_options(${name} PRIVATE -static-libstdc++ LINKER:--disable-new-dtags,--exclude-libs=ALL)
        set_target_properties(${name} PROPERTIES INSTALL_RPATH "$ORIGIN/../lib/tocsin" BUILD_WITH_INSTALL_RPATH ON)
    endif()
endfunction()

tocsin_program(tocsin-edge edge/*.c edge/io/*.c)
target_link_libraries(tocsin-edge PRIVATE edge_core daemon)
tocsin_program(tocsin-global global/*.c)
target_link_libraries(tocsin-global PRIVATE global_core global_io daemon)
tocsin_library(cli common/cli)
target_link_libraries(cli PUBLIC edge_core global_core global_io daemon)
tocsin_program(tocsinctl common/cli/main.c)
target_link_libraries(tocsinctl PRIVATE cli)
install(TARGETS tocsin-edge tocsin-global tocsinctl RUNTIME)
install(FILES docs/man/tocsin-edge.1 docs/man/tocsin-global.1 docs/man/tocsinctl.1
    DESTINATION share/man/man1)
install(FILES docs/schemas/global.schema.json docs/schemas/federation.schema.json docs/schemas/team.schema.json
    DESTINATION share/tocsin/schemas)
add_subdirectory(deploy)

if(BUILD_TESTING)
    enable_testing()
    add_subdirectory(tests)
endif()
