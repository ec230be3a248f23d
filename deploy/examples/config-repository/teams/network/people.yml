users:
  - {name: frank, contacts: {pushover: frank-key}, notify: [{receiver: push}]}
