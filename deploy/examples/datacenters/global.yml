# An organization with central SRE, three service teams, and a team for each datacenter. See docs/operate/central-sre.md.
globals:
  - {name: g1, url: "https://g1.example.org:9193"}
  - {name: g2, url: "https://g2.example.org:9193"}
cluster: {secret_file: cluster.key}

receivers:
  - {name: pager, webhook_configs: [{url: "https://pager.example.org/{{ .User.pager }}"}]}

users:
  - {name: sam, contacts: {pager: sam}, notify: [{receiver: pager}]}
  - {name: sue, contacts: {pager: sue}, notify: [{receiver: pager}]}
  - {name: dana, contacts: {pager: dana}, notify: [{receiver: pager}]}
  - {name: stefan, contacts: {pager: stefan}, notify: [{receiver: pager}]}
  - {name: wei, contacts: {pager: wei}, notify: [{receiver: pager}]}
  - {name: anouk, contacts: {pager: anouk}, notify: [{receiver: pager}]}
  - {name: frank, contacts: {pager: frank}, notify: [{receiver: pager}]}
  - {name: lola, contacts: {pager: lola}, notify: [{receiver: pager}]}

teams:
  # Central SRE owns the alarm for an unreachable site, and all alerts that no other team owns.
  - {name: root, escalation_policy: default, members: [sam, sue], roles: {primary: sam, secondary: sue}}
  # A service team owns its alerts at every site.
  - {name: database, owns: ['team="database"'], members: [dana], roles: {primary: dana}}
  - {name: storage, owns: ['team="storage"'], members: [stefan], roles: {primary: stefan}}
  - {name: web, owns: ['team="web"'], members: [wei], roles: {primary: wei}}
  # A datacenter's team owns power and cooling at its own site.
  - {name: dc-ams1, owns: ['team="facilities"', 'site="ams1"'], members: [anouk], roles: {primary: anouk}}
  - {name: dc-fra1, owns: ['team="facilities"', 'site="fra1"'], members: [frank], roles: {primary: frank}}
  - {name: dc-lon1, owns: ['team="facilities"', 'site="lon1"'], members: [lola], roles: {primary: lola}}

escalation_policies:
  - name: default
    steps:
      - {notify: [{role: primary}], delay: 15m}
      - {notify: [{role: secondary}], delay: 15m}

# A site's standby steps can page these people, and the Sites view names them while the site is unreachable.
rosters:
  - {sites: [ams1], users: [anouk], contacts: [pager]}
  - {sites: [fra1], users: [frank], contacts: [pager]}
  - {sites: [lon1], users: [lola], contacts: [pager]}

access:
  accounts: [remote-hands] # A contractor who is never paged.
  grants:
    - {role: admin, team: root, users: [sam]}
    # These people may silence the alerts of any team, but only at their own site.
    - {sites: [ams1], users: [anouk]}
    - {sites: [fra1], users: [frank, remote-hands]}
    - {sites: [lon1], users: [lola]}
