tocsin_pytest(drill)
tocsin_pytest(gateway_reports)
tocsin_pytest(kannel)
set_property(TEST system_drill system_kannel APPEND PROPERTY ENVIRONMENT "CLOCK_SHIFT=$<TARGET_FILE:clock_shift>")
