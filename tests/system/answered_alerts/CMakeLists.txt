tocsin_pytest(answered_alerts)
set_property(TEST system_answered_alerts APPEND PROPERTY ENVIRONMENT "CLOCK_SHIFT=$<TARGET_FILE:clock_shift>")
