---
# Checks the configuration, applies it to one node at a time, and verifies that paging works. See docs/operate/rollout.md.
- name: Look for Alertmanagers and migrated edges
  hosts: tocsin_edge
  gather_facts: false
  become: true
  tasks:
    - name: Inspect the host
      ansible.builtin.import_role:
        name: tocsin
        tasks_from: inspect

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

# A new global node raises TocsinEditsNotSynchronized if it waits 10 minutes for its first peer.
- name: Start the global nodes of a new deployment together
  hosts: tocsin_global
  gather_facts: false
  become: true
  max_fail_percentage: 0
  tasks:
    - name: Look for an earlier installation
      ansible.builtin.stat:
        path: /etc/tocsin
      register: tocsin_earlier
      ignore_unreachable: true # The next play stops at this host.
      when: tocsin_rendered.is_first_rollout and not ansible_check_mode

    - name: Install and start the node
      ansible.builtin.include_role:
        name: tocsin
      when: not tocsin_earlier.stat.exists | default(true)

- name: Update the nodes, starting with the global tier
  hosts: tocsin_global:tocsin_edge
  gather_facts: false
  become: true
  # Ansible stops when a whole batch fails. Do not add any_errors_fatal, with which Ansible 2.14 continues after an unreachable host.
  serial: 1
  roles:
    - role: tocsin
      when: not tocsin_found.keeps_alertmanager | default(false)

- name: Check the deployment
  hosts: tocsin_global:tocsin_edge
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Finish the rollout
      ansible.builtin.import_role:
        name: tocsin
        tasks_from: finish
