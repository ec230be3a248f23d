# Add these entries to federation.yml at every edge of the site, with the hashes that `tocsinctl sender create` prints.
senders:
  - name: ups
    key_hashes: ["sha256:1111111111111111111111111111111111111111111111111111111111111111"]
    labels: {team: facilities}
    severities: {warning: warning, info: info} # Without this line, every severity pages.
    resolve_after: 12h
  - name: devices
    key_hashes: ["sha256:2222222222222222222222222222222222222222222222222222222222222222"]
    labels: {team: network}
    resolve_after: 4h

# Send the heartbeat from a host in the devices' network, for example with this line in /etc/cron.d:
#   */5 * * * * nobody echo 'Subject: tocsin heartbeat' | /usr/sbin/sendmail heartbeat@alerts.fra1.example.org
heartbeats:
  - name: mail-path
    matchers: ['sender="devices"', 'heartbeat="mail"']
    every: 15m
    labels: {team: network}
