tocsin_pytest(control_plane)
set_tests_properties(system_control_plane PROPERTIES LABELS "system;serial" RUN_SERIAL TRUE TIMEOUT 3600)
tocsin_pytest(kubernetes_guides)
