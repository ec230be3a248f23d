# Example federation file, which connects an edge to the global tier. Install it as /etc/tocsin/federation.yml,
# and add --federation.config=/etc/tocsin/federation.yml to ARGS in /etc/default/tocsin-edge.
# Create the certificates with "tocsinctl pki". Relative paths start from this file's directory.
version: 1
site: fra1
uplink:
  trust_domain: example.org
  tls: {cert_file: site.fra1.edge.e1.pem, key_file: site.fra1.edge.e1.key, ca_file: ca.pem, crl_file: ca.crl}
  globals:
    - {name: g1, url: "https://g1.example.org:9195"}
    - {name: g2, url: "https://g2.example.org:9195"}
peers: {expected: 2} # The number of edges at this site.
share: {enabled: true} # Show this site's warnings and silences at the global tier.
# If no global node is reachable, the edge sends pages according to these steps.
standby:
  steps:
    - {notify: [{receiver: team-chat}], delay: 5m}
