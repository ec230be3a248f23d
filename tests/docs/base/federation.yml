# The keys that every federation file needs.
version: 1
site: fra1
uplink:
  trust_domain: example.org
  tls: {cert_file: edge.pem, key_file: edge.key, ca_file: ca.pem}
  globals: [{name: g1, url: "https://g1.example.org:9195"}]
