team: network
members: [frank]
user_files: [people.yml]
templates: [chat.tmpl]

receivers:
  - name: network-chat
    slack_configs:
      - api_url_file: slack.secret # Install this file next to team.yml on each global node. Do not commit it.
        title: '{{ template "network.title" . }}'

escalation_policies:
  - name: network
    steps:
      - {notify: [{user: frank}, {receiver: network-chat}], delay: 10m}

escalation_policy: network
