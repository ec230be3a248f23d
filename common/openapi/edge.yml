# The OpenAPI document of an edge, which is merged with shared.yml.
x-anchors:
  - &text {type: string}
  - &integer {type: integer}
  - &boolean {type: boolean}
  - &time {type: string, format: date-time}
  - &texts {type: array, items: *text}
  - &labels {$ref: "#/components/schemas/Labels"}
  - &v {$ref: "#/components/schemas/Version"}
  - &error {$ref: "#/components/responses/Error"}
  - &conflict {$ref: "#/components/responses/Conflict"}
  - &not_modified {$ref: "#/components/responses/NotModified"}
  - &filter {$ref: "#/components/parameters/filter"}
  - &incident_id [{$ref: "#/components/parameters/incident"}]
  - &digest_id [{$ref: "#/components/parameters/digest"}]
  - &comment {$ref: "#/components/requestBodies/Comment"}
  - &bulk_result {$ref: "#/components/responses/BulkResult"}
  - &digest_result {$ref: "#/components/responses/DigestResult"}
  - &rejections
    401: {$ref: "#/components/responses/Unauthenticated"}
    403: {$ref: "#/components/responses/Forbidden"}
    429: {$ref: "#/components/responses/TooManyRequests"}
    503: {$ref: "#/components/responses/Unavailable"}
  - &v2_error {$ref: "#/components/responses/V2Error"}
  - &receiver {$ref: "#/components/parameters/receiver"}
  - &active {$ref: "#/components/parameters/active"}
  - &silenced {$ref: "#/components/parameters/silenced"}
  - &inhibited {$ref: "#/components/parameters/inhibited"}
  - &action
    tags: [Incidents on standby]
    x-permission: respond
    parameters: *incident_id
    requestBody: *comment
    responses:
      <<: *rejections
      200: {$ref: "#/components/responses/Effective"}
      202: {$ref: "#/components/responses/Unconfirmed"}
      400: *error
      404: *error
      409: *conflict
  - &by_link {tags: [Links in standby pages], x-permission: public, security: [{linkKey: []}]}
  - &link_file
    tags: [Links in standby pages]
    x-permission: public
    security: []
    responses: {<<: *rejections, 200: {$ref: "#/components/responses/StaticFile"}, 304: *not_modified, 404: *error}
  - &unsupported {description: Edges do not support this action., content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
  - &connect_error
    description: The request is invalid.
    content: {application/json: {schema: {type: object, properties: {code: *text, message: *text}}}}
  - &connect_status
    tags: [Node]
    summary: Get the node's status over the experimental Connect API
    x-permission: view
    responses:
      <<: *rejections
      200:
        description: The status in the encoding of the request.
        content:
          application/json: {schema: {type: object, required: [status], properties: {status: {type: object}}}}
          application/proto: {schema: {type: string, format: binary}}
      400: *connect_error
      415: {description: The encoding is neither JSON nor protobuf.}

  - &api_key {name: apiKey, in: query, description: "The sender's key, if it is not in the Authorization header.", schema: *text}
  - &by_sender {tags: [Senders], x-permission: public, security: [{senderKey: []}], parameters: [*api_key]}
  - &event_error {$ref: "#/components/responses/EventRejected"}
  - &event_errors
    {400: *event_error, 401: *event_error, 403: *event_error, 404: *event_error, 413: *event_error, 422: *event_error, 429: *event_error,
     503: *event_error}
  - &pagerduty_result {$ref: "#/components/responses/PagerDutyResult"}
  - &pagerduty {tags: [Senders], x-permission: public, security: [], responses: {<<: *event_errors, 202: *pagerduty_result}}
  - &opsgenie {<<: *by_sender, responses: {<<: *event_errors, 202: {$ref: "#/components/responses/OpsgenieResult"}}}
  - &opsgenie_query {<<: *by_sender, responses: {<<: *event_errors, 200: {$ref: "#/components/responses/OpsgenieData"}}}
  - &webhook {<<: *by_sender, responses: {<<: *event_errors, 200: {$ref: "#/components/responses/WebhookResult"}}}
  - &opsgenie_id
    - {name: id, in: path, required: true, description: The ID or alias of the alert., schema: *text}
    - {name: identifierType, in: query, description: The kind of identifier., schema: {type: string, enum: [id, alias]}}
  - &event_action {type: string, enum: [trigger, acknowledge, resolve]}
  - &priority {type: string, enum: [P1, P2, P3, P4, P5]}
info:
  title: tocsin edge API
  description: >-
    Every edge serves this API on port 9093. It receives alerts, and manages silences and the incidents of a site on standby. The paths
    under `/api/v2` are compatible with Alertmanager 0.35. If you set `--web.route-prefix`, or if `--web.external-url` has a path, add that
    prefix to every path. To generate a client, download `/api/tocsin/v1/openapi.json`.

    Clients can also authenticate with a user certificate or through a reverse proxy. The permission of an endpoint applies if the web
    configuration file has an `access` section. Roles on an edge have no team. Without that section, an edge requires either a password for
    all operations or no login. Actions on incidents always require a login or a link key.
paths:
  /api/v2/alerts:
    get:
      description: An alert that starts or resolves during the request may or may not appear in the list.
      parameters:
        - *filter
        - *receiver
        - *active
        - *silenced
        - *inhibited
        - {name: unprocessed, in: query, description: Set to false to omit alerts whose state is not known yet., schema: *boolean}
      responses: {422: *v2_error}
    post:
      operationId: sendAlerts
      tags: [Alerts]
      summary: Create, update or resolve alerts
      description: >-
        Send each alert to every edge of the site, because edges do not forward alerts to each other. An alert without `endsAt` resolves
        after `resolve_timeout` unless you send it again.

        After status 200, critical alerts are on disk. If some alerts are invalid, the edge accepts the valid alerts and responds with
        status 400. Retry after status 503, which means that the edge has reached `--alerts.max`, its spool is full, or its database is
        overloaded or failing.
      x-permission: send_alerts
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: array
              items:
                type: object
                required: [labels]
                properties:
                  labels: *labels
                  annotations: *labels
                  startsAt: {<<: *time, description: The default is the current time.}
                  endsAt: {<<: *time, description: A time in the past resolves the alert. The default depends on `resolve_timeout`.}
                  generatorURL: {type: string, description: A link to the source of the alert.}
            example: [{labels: {alertname: DiskFull, instance: db1}, annotations: {summary: The disk of db1 is full}}]
      responses: {<<: *rejections, 200: {description: The edge has accepted the alerts.}, 400: *v2_error, 415: *v2_error, 422: *v2_error}
  /api/v2/alerts/groups:
    get:
      operationId: listAlertGroups
      tags: [Alerts]
      summary: List alerts by notification group
      x-permission: view
      parameters: [*filter, *receiver, *active, *silenced, *inhibited, {$ref: "#/components/parameters/muted"}]
      responses:
        <<: *rejections
        200:
          description: The notification groups.
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
                  required: [labels, receiver, alerts]
                  properties:
                    labels: *labels
                    receiver: {$ref: "#/components/schemas/Receiver"}
                    alerts: {type: array, items: {$ref: "#/components/schemas/Alert"}}
        400: *v2_error
        422: *v2_error
  /api/v2/receivers:
    get:
      operationId: listReceivers
      tags: [Alerts]
      summary: List the configured receivers
      x-permission: view
      responses:
        <<: *rejections
        200: {description: The receivers., content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Receiver"}}}}}
  /api/status.v3.StatusService/GetStatus:
    get:
      <<: *connect_status
      operationId: getConnectStatus
      parameters:
        - {name: encoding, in: query, required: true, schema: {type: string, enum: [json, proto]}}
        - {name: message, in: query, required: true, description: The empty request message., schema: *text, example: "{}"}
    post:
      <<: *connect_status
      operationId: postConnectStatus
      requestBody: {required: true, content: {application/json: {schema: {type: object}}}}
  /api/tocsin/v1/heartbeats:
    get:
      operationId: listHeartbeats
      tags: [Heartbeat monitors]
      summary: List heartbeat monitors
      x-permission: view
      responses: {<<: *rejections, 200: {$ref: "#/components/responses/Heartbeats"}}
  /api/tocsin/v1/session:
    post: {responses: {404: *error}}
    delete: {responses: {404: *error}}
  /api/v1/standby:
    get:
      operationId: getStandby
      tags: [Incidents on standby]
      summary: Show whom standby would page now, and the state of the roster
      description: The response never contains contacts.
      x-permission: view
      responses:
        <<: *rejections
        200:
          description: The standby steps with their current recipients.
          content:
            application/json:
              schema:
                type: object
                required: [site, active, roster, steps]
                properties:
                  v: *integer
                  site: *text
                  active: {type: boolean, description: Whether the edge is on standby.}
                  drill: &drill
                    type: object
                    description: The latest standby drill, if any. The last confirmation may be for an earlier drill.
                    required: [sent_at, confirmed]
                    properties:
                      sent_at: {type: string, format: date-time}
                      confirmed: {type: boolean}
                      last_confirmed_at: {type: string, format: date-time}
                      last_confirmed_by: *text
                  roster:
                    type: object
                    required: [state]
                    properties:
                      state: {type: string, enum: [unused, missing, current, outdated, expired]}
                      updated_at: {type: string, format: date-time, description: When a global node sent the roster.}
                      age_ms: *integer
                      expires_at: {type: string, format: date-time, description: When its shifts end.}
                      users: {type: array, items: *text}
                  steps:
                    type: array
                    items:
                      type: object
                      required: [step, recipients]
                      properties:
                        step: *integer
                        after_ms: {type: integer, description: The time since the first page. Absent if the step is skipped.}
                        recipients:
                          type: array
                          items:
                            type: object
                            required: [receiver, fixed]
                            properties:
                              receiver: *text
                              fixed: {type: boolean, description: Whether the recipient works without a roster.}
                              schedule: *text
                              user: *text
                              skipped: {type: string, description: Why the recipient would not be paged.}
        404: *error
  /api/v1/standby/drill:
    post:
      operationId: sendDrill
      tags: [Incidents on standby]
      summary: Send a test page to the first standby step that has recipients
      description: An edge sends one drill per minute, to at most 32 recipients. The site does not have to be on standby.
      x-permission: respond
      responses:
        <<: *rejections
        200:
          description: The result of each page.
          content:
            application/json:
              schema:
                type: object
                required: [step, results]
                properties:
                  v: *integer
                  step: *integer
                  results:
                    type: array
                    items: {type: object, properties: {user: *text, receiver: *text, integration: *text, accepted: *boolean, error: *text}}
        409: *error
        429: *error
  /api/v1/standby/drill/confirm:
    post:
      operationId: confirmDrill
      tags: [Incidents on standby]
      summary: Confirm the latest drill with the code in its page
      description: The confirmation names the recipient of the code. A code is valid for 48 hours.
      x-permission: respond
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [code], properties: {code: *text}}
      responses:
        <<: *rejections
        200:
          description: The drill is confirmed.
          content:
            application/json:
              schema: {type: object, required: [drill], properties: {v: *integer, drill: *drill}}
        400: *error
  /api/v1/incidents:
    get:
      operationId: listIncidents
      tags: [Incidents on standby]
      summary: List the incidents that the site manages on standby
      description: An edge does not keep resolved incidents. It applies `offset` and `limit` only if you set `order`.
      x-permission: view
      parameters:
        - $ref: "#/components/parameters/state"
        - $ref: "#/components/parameters/withSuppressed"
        - $ref: "#/components/parameters/team"
        - $ref: "#/components/parameters/site"
        - $ref: "#/components/parameters/incidentSearch"
        - $ref: "#/components/parameters/urgency"
        - $ref: "#/components/parameters/incidentOrder"
        - $ref: "#/components/parameters/incidentOffset"
        - {name: permissions, in: query, description: Adds `denied`., schema: *boolean}
        - {name: limit, in: query, description: The maximum number of incidents if order is set., schema: {type: integer, minimum: 1, maximum: 10000}}
      responses:
        <<: *rejections
        200:
          description: The incidents. The list is empty unless the site is on standby.
          content:
            application/json:
              schema:
                type: object
                required: [v, standby, incidents]
                properties:
                  v: *v
                  standby: *boolean
                  idle: {type: string, description: Why the site is not on standby.}
                  begins_at: {<<: *time, description: When standby begins unless a global node responds first.}
                  matching: *integer
                  counts: {$ref: "#/components/schemas/IncidentCounts"}
                  denied: {type: object, description: The error for each action that the user may not take., additionalProperties: *text}
                  incidents: {type: array, items: {$ref: "#/components/schemas/Incident"}}
        400: *error
        404: *error
  /api/v1/incidents/{id}:
    get: &get_incident
      operationId: getIncident
      tags: [Incidents on standby]
      summary: Get an incident with its alerts and timeline
      x-permission: view
      parameters: *incident_id
      responses:
        <<: *rejections
        200:
          description: The incident.
          content:
            application/json:
              schema:
                type: object
                required: [v, incident]
                properties:
                  v: *v
                  incident: {$ref: "#/components/schemas/Incident"}
                  first_alert: {$ref: "#/components/schemas/FirstAlert"}
                  runbook_urls: {<<: *texts, description: "Up to 3 HTTP or HTTPS URLs from the annotation `runbook_url` or `runbook`, without credentials."}
                  graph_url: {<<: *text, description: "An HTTP or HTTPS URL from `generatorURL`, without credentials."}
                  members:
                    type: array
                    items: {type: object, properties: {fingerprint: *text, labels: *labels, annotations: *labels, covered: *boolean, subject: *text}}
                  timeline: {type: array, items: {$ref: "#/components/schemas/TimelineEntry"}}
                  escalation: {$ref: "#/components/schemas/Escalation"}
                  denied: {type: object, description: The error message for each action that your role does not allow., additionalProperties: *text}
                  you: *text
                  by_link: *boolean
                  viewed: {type: string, description: "With a link key, an opaque token for the firing alerts that are not suppressed."}
                  standby: {type: boolean, description: False if the site has left standby. The edge then accepts actions only through links.}
        404: *error
        409: *conflict
  /api/v1/incidents/{id}/ack:
    post: &ack
      <<: *action
      operationId: acknowledgeIncident
      summary: Acknowledge an incident
      description: >-
        The status is 202 if the other edges will ignore the action because this edge has no signing key. In that case, repeat the request
        on each edge. The status is also 202 for a link that is used after standby, because the edge has yet to forward the action.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                comment: *text
                viewed: {type: string, description: "With a link key, the `viewed` value of the displayed incident. The answer also covers those alerts."}
                skip_suppressed: {type: boolean, description: Makes the edge respond with status 409 if the incident is suppressed.}
  /api/v1/incidents/{id}/snooze:
    post: &snooze
      <<: *action
      operationId: snoozeIncident
      summary: Acknowledge an incident for a limited time
      requestBody: {$ref: "#/components/requestBodies/Snooze"}
  /api/v1/incidents/{id}/note:
    post: &note {<<: *action, operationId: addNote, summary: Add a note to the timeline, requestBody: {$ref: "#/components/requestBodies/Note"}}
  /api/v1/incidents/acts:
    post:
      operationId: applyBulkAction
      tags: [Incidents on standby]
      summary: Acknowledge, snooze or annotate all matching incidents
      x-permission: respond
      requestBody: {$ref: "#/components/requestBodies/BulkAction"}
      responses: {<<: *rejections, 200: *bulk_result, 202: *bulk_result, 400: *error, 404: *error, 405: *unsupported, 409: *bulk_result}
  /api/v1/digests/{id}:
    get: &get_digest
      operationId: getDigest
      tags: [Incidents on standby]
      summary: List the incidents of a digest
      description: An edge knows only the digests that its site sent on standby.
      x-permission: view
      parameters: *digest_id
      responses: {<<: *rejections, 200: {$ref: "#/components/responses/Digest"}, 404: *error, 409: *conflict}
  /api/v1/digests/{id}/ack:
    post: &ack_digest
      <<: *action
      operationId: acknowledgeDigest
      summary: Acknowledge the incidents of a digest
      description: If some incidents are missing, the status can be 200 even though `effective` is false.
      parameters: *digest_id
      responses: {<<: *rejections, 200: *digest_result, 202: *digest_result, 400: *error, 404: *error, 409: *conflict}
  /act/:
    get: {<<: *link_file, operationId: getLinkInterface, summary: Get the web interface for links}
  /act/web/{file}:
    get:
      <<: *link_file
      operationId: getLinkWebFile
      summary: Get a script or a style sheet
      parameters: [{$ref: "#/components/parameters/file"}]
  /act/robots.txt:
    get: {<<: *link_file, operationId: getLinkRobots, summary: Get the rules for web crawlers}
  /act/api/v1/incidents/{id}:
    get: {<<: [*by_link, *get_incident], operationId: getIncidentByLink}
  /act/api/v1/incidents/{id}/ack:
    post: {<<: [*by_link, *ack], operationId: acknowledgeIncidentByLink}
  /act/api/v1/incidents/{id}/snooze:
    post: {<<: [*by_link, *snooze], operationId: snoozeIncidentByLink}
  /act/api/v1/incidents/{id}/note:
    post: {<<: [*by_link, *note], operationId: addNoteByLink}
  /act/api/v1/incidents/{id}/escalate:
    post:
      <<: *by_link
      operationId: escalateIncidentByLink
      summary: Explain that only a global node can escalate an incident
      parameters: *incident_id
      responses: {<<: *rejections, 404: *error, 405: *unsupported, 409: *conflict}
  /act/api/v1/digests/{id}:
    get: {<<: [*by_link, *get_digest], operationId: getDigestByLink}
  /act/api/v1/digests/{id}/ack:
    post: {<<: [*by_link, *ack_digest], operationId: acknowledgeDigestByLink}

  /v2/enqueue:
    post:
      <<: *pagerduty
      operationId: sendPagerDutyEvent
      summary: Send a PagerDuty event
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PagerDutyEvent"}}}}
  /v2/change/enqueue:
    post:
      <<: *pagerduty
      operationId: sendPagerDutyChange
      summary: Send a PagerDuty change event (no effect)
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PagerDutyChange"}}}}
  /generic/2010-04-15/create_event.json:
    post:
      <<: *pagerduty
      operationId: sendPagerDutyEventV1
      summary: Send a PagerDuty v1 event
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PagerDutyEventV1"}}}}
      responses: {<<: *event_errors, 200: *pagerduty_result}
  /integration/{key}/enqueue:
    parameters: [{name: key, in: path, required: true, description: The sender's key., schema: *text}]
    post:
      <<: *pagerduty
      operationId: sendPagerDutyEventByUrl
      summary: Send a PagerDuty event with the key in the path
      requestBody: {required: true, content: {application/json: {schema: {type: object}}}}
  /v2/alerts:
    get:
      <<: *opsgenie_query
      operationId: opsgenieList
      summary: List the sender's open alerts
      parameters:
        - {name: query, in: query, description: "`status: open` or `alias: NAME`, or both joined by `AND`.", schema: *text}
        - {name: offset, in: query, description: The number of alerts to skip., schema: {type: integer, minimum: 0}}
        - {name: limit, in: query, description: The maximum number of alerts., schema: {type: integer, minimum: 0, maximum: 100, default: 20}}
    post:
      <<: *opsgenie
      operationId: opsgenieCreate
      summary: Create an Opsgenie alert
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/OpsgenieAlert"}}}}
  /v2/alerts/requests/{id}:
    parameters: [{name: id, in: path, required: true, description: The ID of the request., schema: *text}]
    get:
      <<: *opsgenie_query
      operationId: opsgenieRequest
      summary: Get the status of a request
      description: The result is always a success, because the edge reports errors in its first response.
  /v2/alerts/{id}:
    parameters: *opsgenie_id
    get: {<<: *opsgenie_query, operationId: opsgenieGet, summary: Get an alert}
    delete: {<<: *opsgenie, operationId: opsgenieDelete, summary: Resolve an alert}
  /v2/alerts/{id}/close:
    parameters: *opsgenie_id
    post: {<<: *opsgenie, operationId: opsgenieClose, summary: Resolve an alert}
  /v2/alerts/{id}/acknowledge:
    parameters: *opsgenie_id
    post: {<<: *opsgenie, operationId: opsgenieAcknowledge, summary: Acknowledge an alert (see on_acknowledge)}
  /v2/alerts/{id}/unacknowledge:
    parameters: *opsgenie_id
    post: {<<: *opsgenie, operationId: opsgenieUnacknowledge, summary: Unacknowledge an alert (see on_acknowledge)}
  /v2/alerts/{id}/snooze:
    parameters: *opsgenie_id
    post: {<<: *opsgenie, operationId: opsgenieSnooze, summary: Snooze an alert (always rejected)}
  /v2/alerts/{id}/notes:
    parameters: *opsgenie_id
    post: {<<: *opsgenie, operationId: opsgenieNotes, summary: Add a note (no effect)}
  /v2/alerts/{id}/tags:
    parameters: *opsgenie_id
    post: {<<: *opsgenie, operationId: opsgenieTags, summary: Add tags (no effect)}
  /v2/alerts/{id}/details:
    parameters: *opsgenie_id
    post:
      <<: *opsgenie
      operationId: opsgenieDetails
      summary: Add details to an open alert
      requestBody: {required: true, content: {application/json: {schema: {type: object, properties: {details: {type: object}}}}}}
  /v2/alerts/{id}/message:
    parameters: *opsgenie_id
    put:
      <<: *opsgenie
      operationId: opsgenieMessage
      summary: Change the message of an open alert
      requestBody: {required: true, content: {application/json: {schema: {type: object, properties: {message: *text}}}}}
  /v2/alerts/{id}/description:
    parameters: *opsgenie_id
    put:
      <<: *opsgenie
      operationId: opsgenieDescription
      summary: Change the description of an open alert
      requestBody: {required: true, content: {application/json: {schema: {type: object, properties: {description: *text}}}}}
  /v2/alerts/{id}/priority:
    parameters: *opsgenie_id
    put:
      <<: *opsgenie
      operationId: opsgeniePriority
      summary: Change the priority of an open alert
      description: Unlike a repeated trigger, this request can lower the severity.
      requestBody: {required: true, content: {application/json: {schema: {type: object, properties: {priority: *priority}}}}}
  /v2/heartbeats:
    get: {<<: *opsgenie_query, operationId: opsgenieHeartbeats, summary: List the sender's heartbeats}
  /v2/heartbeats/{name}/ping:
    parameters: [{name: name, in: path, required: true, description: The name of the heartbeat., schema: *text}]
    get: {<<: *opsgenie, operationId: opsgeniePingGet, summary: Send a heartbeat}
    post: {<<: *opsgenie, operationId: opsgeniePingPost, summary: Send a heartbeat}
    put: {<<: *opsgenie, operationId: opsgeniePingPut, summary: Send a heartbeat}
    patch: {<<: *opsgenie, operationId: opsgeniePingPatch, summary: Send a heartbeat}
  /webhooks/grafana:
    post:
      <<: *webhook
      operationId: sendGrafanaWebhook
      summary: Send alerts from Grafana
      description: >-
        If an event is invalid, the edge applies no events. If a limit is reached, it applies the events that fit and returns the error.
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/GrafanaWebhook"}}}}
  /webhooks/json:
    post:
      <<: *webhook
      operationId: sendJsonWebhook
      summary: Send JSON for the sender's mapping
      description: >-
        If an event is invalid, the edge applies no events. If a limit is reached, it applies the events that fit and returns the error.
      requestBody: {required: true, content: {application/json: {schema: {anyOf: [{type: object}, {type: array, items: {}}]}}}}
  /api/tocsin/v1/senders/alerts:
    get:
      operationId: listSenderAlerts
      tags: [Senders]
      summary: List the open alerts of senders
      x-permission: view
      parameters: [{name: sender, in: query, description: The name of one sender., schema: *text}]
      responses:
        <<: *rejections
        200:
          description: Up to 1,000 alerts, and the total number.
          content:
            application/json:
              schema:
                type: object
                required: [alerts, total]
                properties: {total: *integer, alerts: {type: array, items: {$ref: "#/components/schemas/SenderAlert"}}}
  /api/tocsin/v1/senders/resolve:
    post:
      operationId: resolveSenderAlerts
      tags: [Senders]
      summary: Resolve one alert of a sender, or up to 1,000 with `all`
      x-permission: own_team
      requestBody:
        required: true
        content:
          application/json: {schema: {type: object, required: [sender], properties: {sender: *text, dedup_key: *text, all: *boolean}}}
      responses:
        <<: *rejections
        200:
          description: The number of alerts that were resolved, and the number that the sender still has open.
          content: {application/json: {schema: {type: object, properties: {resolved: *integer, open: *integer}}}}
        400: *error
        404: *error
components:
  responses:
    EventRejected:
      description: >-
        The reason is in `errors` (PagerDuty), `message` (Opsgenie) or `error` (webhooks). An unknown key gets status 400 (PagerDuty) or
        401. Retry after 429 and 503, and after 403 from PagerDuty v1, which means that a limit is reached.
      content: {application/json: {schema: {type: object}}, text/plain: {schema: *text}}
    PagerDutyResult:
      description: The event is accepted.
      content:
        application/json: {schema: {type: object, properties: {status: *text, message: *text, dedup_key: *text, incident_key: *text}}}
    OpsgenieResult:
      description: The request is accepted.
      content: {application/json: {schema: {type: object, properties: {result: *text, took: {type: number}, requestId: *text}}}}
    OpsgenieData:
      description: The object, or the list of objects.
      content: {application/json: {schema: {type: object, properties: {data: {}, took: {type: number}, requestId: *text}}}}
    WebhookResult:
      description: All events are accepted.
      content: {application/json: {schema: {type: object, required: [dedup_keys], properties: {dedup_keys: *texts}}}}
  securitySchemes:
    senderKey:
      type: apiKey
      in: header
      name: Authorization
      description: >-
        `GenieKey KEY` or `Bearer KEY`, with the key of a sender. The key also works as the password of basic authentication.
    session: {name: tocsin-edge-session, description: The session cookie of a browser. Edges do not support single sign-on.}
  schemas:
    PagerDutyEvent:
      type: object
      description: >-
        The `summary` becomes the label `alertname` and the annotation `summary`. The fields `dedup_key`, `source`, `component`, `group` and
        `class` become labels. The `severity` becomes the annotation `sender_severity`, `custom_details` become annotations, and
        `client_url` becomes `generatorURL`.
      required: [routing_key, event_action]
      properties:
        routing_key: {<<: *text, description: The sender's key.}
        event_action: *event_action
        dedup_key: {type: string, maxLength: 255}
        require_resolve_after: {type: boolean, description: Rejects a trigger unless the sender has `resolve_after`. Specific to tocsin.}
        client_url: *text
        payload:
          type: object
          required: [summary, source, severity]
          properties:
            {summary: *text, source: *text, severity: {type: string, enum: [critical, error, warning, info]}, component: *text,
             group: *text, class: *text, custom_details: {}}
    PagerDutyChange:
      type: object
      required: [routing_key, payload]
      properties: {routing_key: *text, payload: {type: object, required: [summary], properties: {summary: *text}}}
    PagerDutyEventV1:
      type: object
      description: >-
        The `description` becomes the label `alertname` and the annotation `summary`. The `incident_key` becomes the label `dedup_key`,
        `details` become annotations, and `client_url` becomes `generatorURL`.
      required: [service_key, event_type]
      properties: {service_key: {<<: *text, description: The sender's key.}, event_type: *event_action,
        incident_key: *text, description: *text, details: {}, client_url: *text}
    OpsgenieAlert:
      type: object
      description: >-
        The `message` becomes the label `alertname` and the annotation `summary`. The `alias` becomes the label `dedup_key`, and `source`
        and `entity` become labels. The `priority` (default `P3`) becomes the annotation `sender_severity`. The `description`, `details` and
        `tags` become annotations.
      required: [message]
      properties:
        {message: *text, alias: *text, description: *text, priority: *priority, source: *text, entity: *text, tags: *texts, details: *labels}
    GrafanaWebhook:
      type: object
      description: >-
        An alert keeps its labels and annotations. Its `fingerprint` becomes the label `dedup_key`, and its `severity` label becomes the
        annotation `sender_severity`.
      required: [alerts]
      properties:
        alerts:
          type: array
          items:
            type: object
            required: [status, labels]
            properties: {status: {type: string, enum: [firing, resolved]}, labels: *labels, annotations: *labels, fingerprint: *text}
    SenderAlert:
      type: object
      properties:
        {sender: *text, dedup_key: *text, alertname: *text, severity: *text, configured: *boolean, starts_at: *time, triggered_at: *time}
    Incident:
      properties:
        alerts: {type: integer, description: The number of firing alerts.}
        steps: {type: integer, description: The number of standby steps that have run.}
