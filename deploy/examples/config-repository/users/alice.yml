users:
  - name: alice
    contacts: {pushover: alice-key, email: alice@example.org}
    notify: [{receiver: push}, {receiver: email, after: 2m}]
