# Schedules, absences, profiles and edits.
tocsin_pytest(absences calendar ci_rollout departed_users editor_api editor_forms edits personal_tasks profiles recurring_windows)
