# A receiver that sends through Kannel 1.4.5. Add it to federation.yml, or to global.yml with the prefix G and a different secret.
# See kannel.conf for the gateway's settings.
receivers:
  - name: sms
    request_configs:
      - url: http://kannel.example.org:13013/cgi-bin/sendsms
        method: GET
        form:
          username: tocsin
          to: "{{ .SMS.To }}"
          text: "{{ .SMS.Text }}"
          charset: UTF-8
          coding: "{{ if .SMS.Unicode }}2{{ else }}0{{ end }}"
          # Kannel returns no message ID, so the report's URL contains one. Kannel must be able to reach --web.external-url.
          dlr-mask: "{{ if .SMS.ID }}19{{ else }}0{{ end }}"
          dlr-url: "{{ .ExternalURL }}/api/v1/sms?secret={{ .SMS.Secret | urlquery }}&id={{ .SMS.ID }}&status=%d"
        secret_field: password
        secret_file: /etc/tocsin/kannel-password
        sms:
          to: "{{ .User.phone }}"
          code_prefix: FRA
          callback_secret_file: /etc/tocsin/sms-secret # Create it with: openssl rand -hex 16
          delivered: ["1"] # Remove this line if your carrier sends no delivery reports.
          undelivered: ["2", "16"]
