# Schedules, absences, profiles and edits.
tocsin_virtual_pytest(calendar ci_rollout departed_users editor_api edits recurring_windows)
tocsin_pytest(absences editor_forms personal_tasks profiles)
