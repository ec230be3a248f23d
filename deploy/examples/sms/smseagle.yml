# A receiver that sends through an SMSEagle, for federation.yml or global.yml. It takes replies, but no delivery reports.
# NOT TESTED ON HARDWARE. It is based on https://www.smseagle.eu/api.php and https://www.smseagle.eu/callback-url/.
#
# On the device:
# 1. Create a user, enable APIv1 under "Access to API", and generate an access token.
# 2. Enable the Callback URL plugin with the URL https://NODE/api/v1/sms, and enter the callback secret as the API key.
#    To reach several nodes or both tiers, use the method GET and the path /all of nginx.conf.
receivers:
  - name: sms
    request_configs:
      - url: https://smseagle.example.org/http_api/send_sms
        method: GET
        form:
          to: "{{ .SMS.To }}"
          message: "{{ .SMS.Text }}"
          unicode: "{{ if .SMS.Unicode }}1{{ else }}0{{ end }}"
        secret_field: access_token
        secret_file: /etc/tocsin/smseagle-token
        accepted: OK
        sms:
          to: "{{ .User.phone }}"
          code_prefix: FRA
          callback_secret_file: /etc/tocsin/sms-secret # Create it with: openssl rand -hex 16
          fields: {secret: apikey, from: sender}
