---
# Checks the configuration, applies it to one node at a time, and verifies that paging works. See docs/operate/setup.md.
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
  serial: 1
  any_errors_fatal: true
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
