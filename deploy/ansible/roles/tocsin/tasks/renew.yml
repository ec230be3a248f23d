---
- name: Renew the certificates on the control machine
  tocsin_render:
    directory: "{{ tocsin_root }}"
    output: "{{ tocsin_root }}/.rollout/renew"
    nodes: "{{ tocsin_nodes }}"
    inventory: "{{ ansible_inventory_sources }}"
    renew_days: "{{ tocsin_renew_days }}"
    tocsinctl: "{{ tocsin_ctl }}"
    certificates_only: true
  delegate_to: localhost
  run_once: true # noqa: run-once[task]
  become: false
  check_mode: false

- name: Install the certificates
  tocsin_node:
    service: "{{ tocsin_service }}"
    bundle: "{{ lookup('ansible.builtin.file', tocsin_root ~ '/.rollout/renew/bundles/' ~ inventory_hostname) }}"
    address: "{{ tocsin_local_address }}"
    certificates_only: true
  throttle: 1
