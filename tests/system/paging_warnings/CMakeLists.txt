# Warnings and notices about extra pages, which must not appear in ordinary situations.
file(GLOB files CONFIGURE_DEPENDS test_*.py)
foreach(file IN LISTS files)
    string(REGEX REPLACE ".*/test_(.*)\\.py$" "\\1" stem ${file})
    tocsin_pytest(${stem})
endforeach()
