# Setups, Kubernetes, backups, and other tasks of an administrator.
tocsin_virtual_pytest(backup lifecycle lost_data restores)
tocsin_pytest(apt_lock control_plane init kubernetes_guides setup_and_people store_files terminal_tables tutorial)
set_tests_properties(system_control_plane PROPERTIES LABELS "system;serial" RUN_SERIAL TRUE TIMEOUT 3600)
set_tests_properties(system_lifecycle PROPERTIES COST 500)
set_tests_properties(system_restores PROPERTIES TIMEOUT 5400 COST 500)
