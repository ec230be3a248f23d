# Add these settings to prometheus.yml. The alerting rules and dashboards depend on the job names and the `site` label.
rule_files:
  - tocsin.rules.yml

scrape_configs:
  # The edges use the job name that the Alertmanager mixin expects. Set `site` to the site name in the federation file.
  - job_name: alertmanager
    static_configs:
      - targets: ['e1.fra1.example.org:9093', 'e2.fra1.example.org:9093']
        labels: {site: fra1}
      - targets: ['e1.ams1.example.org:9093', 'e2.ams1.example.org:9093']
        labels: {site: ams1}

  # Create the token with: tocsinctl token create prometheus --purpose metrics --output-file /etc/prometheus/tocsin.token
  # Do not add a `site` label, because the metrics of the global nodes already have one.
  - job_name: tocsin-global
    scheme: https
    tls_config: {ca_file: /etc/prometheus/tocsin-ca.pem} # A copy of pki/ca.pem. Remove this line if you use a public CA.
    authorization: {credentials_file: /etc/prometheus/tocsin.token}
    static_configs:
      - targets: ['g1.example.org:9193', 'g2.example.org:9193', 'g3.example.org:9193']
