---
# Checks the configuration, applies it to one node at a time, and verifies that paging works. See docs/operate/rollout.md.
- name: Check the configuration
  hosts: tocsin_global:tocsin_edge
  gather_facts: false
  any_errors_fatal: true
  tags: [prepare]
  tasks:
    - name: Prepare the rollout
      ansible.builtin.import_role:
        name: tocsin
        tasks_from: prepare

- name: Update the nodes, starting with the global tier
  hosts: tocsin_global:tocsin_edge
  gather_facts: false
  become: true
  # Ansible stops when a whole batch fails. Do not add any_errors_fatal, with which Ansible 2.14 continues after an unreachable host.
  serial: 1
  roles: [tocsin]

- name: Check the deployment
  hosts: tocsin_global:tocsin_edge
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Finish the rollout
      ansible.builtin.import_role:
        name: tocsin
        tasks_from: finish
