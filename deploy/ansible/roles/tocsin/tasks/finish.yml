---
- name: Finish on the control machine
  delegate_to: localhost
  run_once: true # noqa: run-once[task]
  become: false
  when: not ansible_check_mode
  environment: "{{ tocsin_ctl_environment }}"
  block:
    - name: Keep the configuration for the next plan
      ansible.builtin.shell:
        cmd: |
          set -e
          rm -rf current current-sites
          cp -a next/files/global current
          [ ! -d next/files/sites ] || cp -a next/files/sites current-sites
        chdir: "{{ tocsin_root }}/.rollout"
      changed_when: false

    - name: Schedule the renewal of certificates, which requires cron (see config/jobs.yml)
      ansible.builtin.cron:
        name: Renew the tocsin certificates in {{ tocsin_root }}
        hour: "10"
        minute: "43"
        job: "{{ tocsin_renewal_job }}"
        state: "{{ 'present' if tocsin_rendered.jobs.renewal else 'absent' }}"
      when: >-
        tocsin_rendered.jobs.renewal or
        (tocsin_rendered.jobs.renewal is false and lookup('ansible.builtin.pipe', 'command -v crontab || true') | length > 0)

    - name: Run status
      vars:
        # With --limit, ask a global node that took part in the rollout, because the others may be down.
        tocsin_asked: "{{ (groups.tocsin_global | select('in', ansible_play_hosts) | list + groups.tocsin_global) | first }}"
      ansible.builtin.command:
        argv: "{{ [tocsin_ctl, 'status', '--global.url', tocsin_rendered.urls[tocsin_asked]] + tocsin_rendered.status_options }}"
      register: tocsin_status
      # Waiting does not help if the only problem is a sender, such as a Prometheus server that is not connected yet.
      until: >-
        tocsin_status.rc == 0 or tocsin_status.attempts >= tocsin_status_attempts | int or (tocsin_status.rc == 1 and not
        tocsin_status.stdout_lines | select('match', '[A-Za-z ]+  (warning|unknown)  ') | reject('match', 'Senders ') | list)
      retries: "{{ tocsin_status_attempts }}"
      delay: 5
      changed_when: false
      failed_when: false

    - name: Show the status
      ansible.builtin.debug:
        msg: "{{ tocsin_status.stdout_lines + tocsin_status.stderr_lines }}"
      failed_when: tocsin_status.rc not in [0, 1]
