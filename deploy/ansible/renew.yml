---
# Renews the certificates and distributes the revocation list. It ignores the config directory and continues if a node is down, so it
# is safe to run from cron. See docs/operate/tls.md.
- name: Renew the certificates
  hosts: tocsin_global:tocsin_edge
  gather_facts: false
  become: true
  tasks:
    - name: Renew and install the certificates
      ansible.builtin.import_role:
        name: tocsin
        tasks_from: renew
