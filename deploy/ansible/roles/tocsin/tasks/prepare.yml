---
- name: Prepare the files on the control machine
  delegate_to: localhost
  run_once: true # noqa: run-once[task]
  become: false
  check_mode: false # These tasks change no node, and --check is how operators preview a rollout.
  environment: "{{ tocsin_ctl_environment }}"
  block:
    - name: Create the starter configuration
      ansible.builtin.include_tasks:
        file: starter.yml
        apply: {delegate_to: localhost, diff: false}
      when: (tocsin_root ~ '/config') is not exists

    - name: Find the files that are encrypted with ansible-vault
      ansible.builtin.command:
        argv: [grep, -Rls, "--exclude=.*", "--exclude=*~", "--exclude-dir=.?*", '^\$ANSIBLE_VAULT;', config, secrets/cluster.key]
        chdir: "{{ tocsin_root }}"
      register: tocsin_encrypted
      changed_when: false
      failed_when: false # The next task reports missing files, and any encrypted file that is not found here.

    - name: Issue the certificates and render the files
      tocsin_render:
        directory: "{{ tocsin_root }}"
        output: "{{ tocsin_next }}"
        nodes: "{{ tocsin_nodes }}"
        inventory: "{{ ansible_inventory_sources }}"
        decrypted: "{{ tocsin_decrypted }}"
        running: "{{ tocsin_running | trim }}"
        overwrite: "{{ tocsin_overwrite }}"
        packages: "{{ tocsin_packages }}"
        archives: "{{ tocsin_archives }}"
        renew_days: "{{ tocsin_renew_days }}"
        tocsinctl: "{{ tocsin_ctl }}"
      register: tocsin_rendered

    - name: Show the adopted files
      ansible.builtin.debug:
        msg: "{{ tocsin_rendered.adopted }}"
      when: tocsin_rendered.adopted | length > 0

    - name: Run check-config
      ansible.builtin.command:
        argv: "{{ [tocsin_ctl, 'check-config'] + (['--strict'] if tocsin_strict | bool else []) + tocsin_rendered.files_to_check }}"
        chdir: "{{ tocsin_next }}/check"
      register: tocsin_check
      changed_when: false
      failed_when: false

    - name: Show the findings of check-config
      ansible.builtin.debug:
        msg: "{{ (tocsin_check.stdout_lines + tocsin_check.stderr_lines) | reject('match', '$|Found:| - |.*  SUCCESS$') | list }}"
      failed_when: tocsin_check.rc != 0

    - name: Compare with the last rollout
      when: (tocsin_current ~ '/global.yml') is exists
      block:
        # The last attempt uses no node, so that a rollout can repair nodes that are down. That plan notes what it has not checked.
        - name: Run plan with the overrides and absences of the first global node that answers
          ansible.builtin.command:
            argv: >-
              {{ [tocsin_ctl, 'plan', '--global.url=' ~ item, '--timeout=10s', tocsin_current ~ '/global.yml',
                  tocsin_next ~ '/files/global/global.yml'] + tocsin_rendered.client_options }}
          loop: "{{ tocsin_rendered.urls.values() | list + [''] }}"
          when: item == tocsin_rendered.urls.values() | first or tocsin_plans.rc | default(0) not in [0, 2]
          register: tocsin_plans
          changed_when: false
          failed_when: false

        - name: Show the plan
          vars:
            tocsin_plan: "{{ tocsin_plans.results | reject('skipped') | last }}"
            tocsin_others: "{{ tocsin_rendered.changes_outside_plan }}"
            tocsin_hidden: "{{ ['No changes to paging.'] if tocsin_others else [] }}"
          ansible.builtin.debug:
            msg: "{{ tocsin_others + tocsin_plan.stdout_lines | reject('in', tocsin_hidden) | list + tocsin_plan.stderr_lines }}"
          failed_when: tocsin_plan.rc not in [0, 2]

        - name: Record the warnings that exist before the rollout
          tocsin_status:
            command: "{{ [tocsin_ctl, 'status', '--timeout=10s', '--global.url', tocsin_rendered.urls.values() | join(',')] }}"
            options: "{{ tocsin_rendered.client_options }}"
          register: tocsin_status_before
          when: not ansible_check_mode

    # The health check finds the same problem, but only after every site has stopped paging.
    - name: Stop if a site would not forward the alerts that must page
      vars:
        tocsin_notes: "{{ tocsin_check.stdout_lines | select('search', 'does not select a typical alert|its alerts may page no one') | list }}"
        tocsin_advice: No node was changed. If the files are correct, add -e tocsin_check_forwarding=false.
      ansible.builtin.fail:
        msg: "{{ tocsin_notes | map('replace', ' (note)', '') | list + [tocsin_advice] }}"
      when: tocsin_check_forwarding | bool and tocsin_notes | length > 0
