# The programs contain the parts of libstdc++ that they use, because the system's libstdc++ can be older than the compiler. The symbols
# are hidden, so the shared RE2 still uses the system's version. The sanitizers need the shared library to intercept new and delete.
if(NOT TOCSIN_SANITIZE)
    set(programs tocsin-edge tocsin-global tocsinctl)
    set_property(TARGET ${programs} APPEND PROPERTY LINK_OPTIONS -static-libstdc++ LINKER:--exclude-libs=libstdc++.a)
    set_property(TARGET ${programs} PROPERTY BUILD_RPATH)
    # Only Debian's GCC has these defaults. The debug packages need the build ID.
    set_property(TARGET ${programs} APPEND PROPERTY LINK_OPTIONS LINKER:--as-needed,--build-id)
endif()

# The files that `cmake --install` installs in addition to the binaries. deploy/debian/*.install assigns them to packages.
include(GNUInstallDirs)
install(PROGRAMS tocsin-takeover tocsin-mail tocsin-trap DESTINATION ${CMAKE_INSTALL_SBINDIR})
# tocsin-mail and tocsin-trap look for their modules in ../share/tocsin.
install(DIRECTORY device_alerts DESTINATION share/tocsin PATTERN __pycache__ EXCLUDE)
install(FILES ${CMAKE_SOURCE_DIR}/docs/man/tocsin-takeover.8 ${CMAKE_SOURCE_DIR}/docs/man/tocsin-mail.8
    ${CMAKE_SOURCE_DIR}/docs/man/tocsin-trap.8 DESTINATION ${CMAKE_INSTALL_MANDIR}/man8)
install(FILES completions/tocsinctl DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
install(FILES completions/_tocsinctl DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/site-functions)
install(DIRECTORY examples DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/tocsin PATTERN config-repository EXCLUDE)
install(DIRECTORY ansible DESTINATION ${CMAKE_INSTALL_DATADIR}/tocsin PATTERN ".*" EXCLUDE PATTERN __pycache__ EXCLUDE
    PATTERN tocsin-takeover EXCLUDE PATTERN starter.tmpl EXCLUDE)
# In the source tree, these files of the role are symbolic links.
install(FILES ${CMAKE_SOURCE_DIR}/common/cli/init/starter.tmpl DESTINATION ${CMAKE_INSTALL_DATADIR}/tocsin/ansible/roles/tocsin/files)
install(PROGRAMS tocsin-takeover DESTINATION ${CMAKE_INSTALL_DATADIR}/tocsin/ansible/roles/tocsin/files)

# The units contain absolute paths to the binaries. They are rewritten at install time, because --prefix can change the paths.
foreach(unit IN ITEMS tocsin-edge.service tocsin-edge.socket tocsin-global.service tocsin-backup@.service tocsin-backup@.timer
        tocsin-pki-renew.service tocsin-pki-renew.timer tocsin-trap.service tocsin-trap.socket)
    install(CODE "
        file(READ \"${CMAKE_CURRENT_SOURCE_DIR}/systemd/${unit}\" unit)
        string(REPLACE /usr/bin/ \"\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_BINDIR}/\" unit \"\${unit}\")
        string(REPLACE /usr/sbin/ \"\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_SBINDIR}/\" unit \"\${unit}\")
        file(WRITE \"${CMAKE_CURRENT_BINARY_DIR}/${unit}\" \"\${unit}\")
        file(INSTALL \"${CMAKE_CURRENT_BINARY_DIR}/${unit}\" DESTINATION \"\${CMAKE_INSTALL_PREFIX}/lib/systemd/system\")")
endforeach()
foreach(service IN ITEMS alertmanager prometheus-alertmanager)
    install(FILES systemd/replaced-alertmanager.conf DESTINATION lib/systemd/system/${service}.service.d RENAME tocsin-edge.conf)
endforeach()
