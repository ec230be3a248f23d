scenarios:
  - name: a link failure pages frank and notifies the channel
    labels: {alertname: LinkDown, team: network}
    team: network
    paged: [{user: frank, at: 0s}, {receiver: network-chat, at: 0s}]
