---
tocsin_root: "{{ tocsin_directory | expanduser | realpath }}"
tocsin_service: "{{ 'tocsin-global' if 'tocsin_global' in group_names else 'tocsin-edge' }}"
tocsin_next: "{{ tocsin_root }}/.rollout/next"
tocsin_current: "{{ tocsin_root }}/.rollout/current"
tocsin_archive: "{{ tocsin_rendered.archives[tocsin_platform.stdout_lines[0]] }}"
# The operator's own settings for tocsinctl must not affect a rollout.
tocsin_ctl_environment: {XDG_CONFIG_HOME: /nonexistent, TOCSIN_GLOBAL_URL: "", TOCSIN_TOKEN: ""}
tocsin_nodes: |-
  {% set nodes = [] %}
  {% for group in ['tocsin_global', 'tocsin_edge'] %}
  {%   for host in groups[group] | default([]) %}
  {%     set _ = nodes.append({
           'host': host,
           'is_global': group == 'tocsin_global',
           'site': hostvars[host].tocsin_site | default(''),
           'name': hostvars[host].tocsin_name | default(host.split('.')[0]),
           'address': hostvars[host].tocsin_address | default(host),
           'reports_for': hostvars[host].tocsin_reports_for | default({}),
           'flags': hostvars[host].tocsin_flags | default([])}) %}
  {%   endfor %}
  {% endfor %}
  {{ nodes }}
# YAML reads an unquoted +49 as a number, which loses the plus sign.
tocsin_starter_prefixes: "{{ [tocsin_phone_prefixes] | flatten | map('regex_replace', '^[+]?', '+') | list }}"
# The file of the control machine's time zone. TZ contains a name or a path.
tocsin_zone_file: >-
  {{ ['/usr/share/zoneinfo', lookup('ansible.builtin.env', 'TZ', default='/etc/localtime').lstrip(':')] | path_join | realpath }}
tocsin_zone_name: "{{ tocsin_zone_file | regex_replace('^.*/zoneinfo/(posix/)?(Etc/(?=UTC$))?', '') }}"
# files/starter.tmpl describes these parameters.
tocsin_starter_parameters:
  ansible: "true"
  user: "{{ tocsin_starter.user | to_json }}"
  schedule: sre-oncall
  time_zone: "{{ tocsin_zone_name | to_json if tocsin_zone_file is file and '/zoneinfo/' in tocsin_zone_file else '' }}"
  password_hash: "{{ tocsin_password_hash.stdout | to_json }}"
  receiver: "{{ 'webhook' if tocsin_starter.webhook is defined else 'email' }}"
  address: "{{ tocsin_starter['webhook' if tocsin_starter.webhook is defined else 'email'] | to_json }}"
  team_address: "{{ tocsin_starter['webhook' if tocsin_starter.webhook is defined else 'team_email'] | to_json }}"
  email_domain: "{{ '' if tocsin_starter.webhook is defined else tocsin_starter.email.split('@')[-1] | to_json }}"
  smtp_server: "{{ tocsin_starter.smtp | default('') | to_json }}"
  phone_prefixes: "{{ tocsin_starter_prefixes | map('to_json') | join(', ') | string }}"
  group_wait: |-
    {% set edges = tocsin_nodes | rejectattr('is_global') | list %}
    {% set has_several_sites = edges | map(attribute='site') | unique | length > 1 or edges | selectattr('reports_for') | list %}
    {% set minutes, seconds = tocsin_evaluation_interval | regex_findall('^(?:([0-9]+)m)?(?:([0-9]+)s)?') | first | map('int') %}
    {{ [60 * minutes + seconds + 5, 120] | min ~ 's' if has_several_sites else '' }}
tocsin_decrypted: |-
  {% set files = {} %}
  {% for name in tocsin_encrypted.stdout_lines %}
  {%   set _ = files.update({name: lookup('ansible.builtin.file', tocsin_root ~ '/' ~ name, rstrip=false) | b64encode}) %}
  {% endfor %}
  {{ files }}
tocsin_ctl_settings: "{{ lookup('ansible.builtin.env', 'XDG_CONFIG_HOME') or '~/.config' }}/tocsin"
# The job uses absolute paths, because cron has its own PATH. In a crontab, an unescaped percent sign ends the command.
tocsin_renewal_variables:
  tocsin_directory: "{{ tocsin_root }}"
  tocsin_ctl: "{{ lookup('ansible.builtin.pipe', 'command -v ' ~ tocsin_ctl | quote) }}"
tocsin_renewal_command: >-
  cd {{ tocsin_root | quote }} && mkdir -p .rollout &&
  {{ lookup('ansible.builtin.pipe', 'command -v ansible-playbook') | quote }}
  -i {{ ansible_inventory_sources | map('quote') | join(' -i ') }} -e {{ tocsin_renewal_variables | to_json | quote }}
  {{ (role_path ~ '/../../renew.yml') | realpath | quote }} >.rollout/renew.log 2>&1
tocsin_renewal_job: '{{ tocsin_renewal_command | replace("%", "\%") }}'
# The results of inspect.yml.
tocsin_running: |-
  {% set hosts = {} %}
  {% for host in groups.tocsin_edge | default([]) if hostvars[host].tocsin_found.copy_of_host is defined %}
  {%   set _ = hosts.update({host: hostvars[host].tocsin_found.copy_of_host}) %}
  {% endfor %}
  {{ hosts | to_json | b64encode }}
tocsin_skipped_hosts: |-
  {% set hosts = [] %}
  {% for host in groups.tocsin_edge | default([]) if hostvars[host].tocsin_found.keeps_alertmanager | default(false) %}
  {%   set _ = hosts.append(host) %}
  {% endfor %}
  {{ hosts }}
