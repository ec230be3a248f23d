---
- name: Check tocsin_starter
  ansible.builtin.assert:
    that:
      - tocsin_starter.user | default('') is match('[a-z0-9][a-z0-9._-]*$')
      - tocsin_starter.webhook is defined or ['email', 'team_email', 'smtp'] is subset(tocsin_starter | list)
    fail_msg: >-
      {{ tocsin_root }}/config does not exist. To create it, set tocsin_starter in the inventory, with a lowercase user and either
      webhook, or email, team_email and smtp.
    quiet: true

- name: Check the phone prefixes and the evaluation interval
  ansible.builtin.assert:
    that:
      - tocsin_starter_prefixes | reject('match', '[+]([1-9][0-9]*)?$') | list == []
      - tocsin_evaluation_interval | string is match('(?=[1-9])([0-9]+m)?([0-9]+s)?$')
    fail_msg: >-
      Set tocsin_phone_prefixes to a list of country codes, such as ["+1", "+49"], and tocsin_evaluation_interval to a duration, such as
      30s or 1m.
    quiet: true

- name: Create the directories
  ansible.builtin.file:
    path: "{{ tocsin_root }}/{{ item }}"
    state: directory
    mode: "0700"
  loop: [secrets, .rollout, .rollout/starter/global, .rollout/starter/edge]

- name: Create the CA and the token for rollouts
  ansible.builtin.command:
    argv: "{{ [tocsin_ctl] + item.arguments }}"
    chdir: "{{ tocsin_root }}/secrets"
    creates: "{{ item.creates }}"
  loop:
    - {creates: pki/ca.pem, arguments: [pki, init, --trust-domain, "{{ tocsin_trust_domain }}"]}
    - {creates: rollout.token, arguments: [token, create, rollout, --role, viewer, --expires, never, --output-file, rollout.token]}
  loop_control:
    label: "{{ item.creates }}"

- name: Create the cluster key and the first password
  ansible.builtin.copy:
    content: "{{ lookup('ansible.builtin.password', '/dev/null', chars=['ascii_letters', 'digits'], length=item.length) }}\n"
    dest: "{{ tocsin_root }}/secrets/{{ item.name }}"
    mode: "0600"
    force: false
  loop:
    - {name: cluster.key, length: 48}
    - {name: password, length: 20}
  no_log: true

- name: Hash the password
  ansible.builtin.command:
    argv: ["{{ tocsin_ctl }}", hash-password]
    stdin: "{{ lookup('ansible.builtin.file', tocsin_root ~ '/secrets/password') }}"
  register: tocsin_password_hash
  changed_when: false
  no_log: true

# The command expects the data of a notification, so the parameters are passed as labels.
- name: Render the settings that the role shares with tocsinctl init
  ansible.builtin.command:
    argv:
      - "{{ tocsin_ctl }}"
      - template
      - render
      - --template.glob=starter.tmpl
      - --template.data=/dev/stdin
      - '--template.text={{ "{{" }} template "{{ item }}" .CommonLabels {{ "}}" }}'
    chdir: "{{ role_path }}/files"
    stdin: "{{ {'commonLabels': tocsin_starter_parameters} | to_json }}"
  loop: [global, users, federation, alertmanager]
  register: tocsin_starter_output
  changed_when: false
  no_log: true

- name: Write the configuration files
  vars:
    tocsin_starter_text: "{{ tocsin_starter_output.results | items2dict(key_name='item', value_name='stdout') }}"
  ansible.builtin.template:
    src: "{{ item | basename }}.j2"
    dest: "{{ tocsin_root }}/.rollout/starter/{{ item }}"
    mode: "0600"
  loop: [people.yml, jobs.yml, global/global.yml, edge/alertmanager.yml, edge/federation.yml]

- name: Keep the secrets out of Git
  ansible.builtin.copy:
    content: "*\n"
    dest: "{{ tocsin_root }}/{{ item }}/.gitignore"
    mode: "0600"
  loop: [secrets, .rollout]

- name: Create the directory for the settings of tocsinctl
  ansible.builtin.file:
    path: "{{ tocsin_ctl_settings }}"
    state: directory
    mode: "0700"

- name: Configure tocsinctl, unless it already has settings
  ansible.builtin.template:
    src: tocsinctl.yml.j2
    dest: "{{ tocsin_ctl_settings }}/tocsinctl.yml"
    mode: "0600"
    force: false

# The directory appears last, so that an interrupted run starts again from the beginning.
- name: Move the configuration into place
  ansible.builtin.command:
    argv: [mv, .rollout/starter, config]
    chdir: "{{ tocsin_root }}"
    creates: config
