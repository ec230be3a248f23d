tocsin_pytest(lasting_outages)
set_property(TEST system_lasting_outages APPEND PROPERTY ENVIRONMENT "CLOCK_SHIFT=$<TARGET_FILE:clock_shift>"
    "PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/../second_host")
