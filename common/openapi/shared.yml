# The parts of the OpenAPI document that are the same for edges and global nodes. A node merges global.yml or edge.yml into this file:
# maps are combined recursively, and any other value of the node's own file takes precedence.
x-anchors:
  - &text {type: string}
  - &integer {type: integer}
  - &boolean {type: boolean}
  - &time {type: string, format: date-time}
  - &texts {type: array, items: *text}
  - &labels {$ref: "#/components/schemas/Labels"}
  - &v {$ref: "#/components/schemas/Version"}
  - &error {$ref: "#/components/responses/Error"}
  - &v2_error {$ref: "#/components/responses/V2Error"}
  - &plain {text/plain: {schema: *text}}
  - &not_modified {$ref: "#/components/responses/NotModified"}
  - &filter {$ref: "#/components/parameters/filter"}
  - &receiver {$ref: "#/components/parameters/receiver"}
  - &active {$ref: "#/components/parameters/active"}
  - &silenced {$ref: "#/components/parameters/silenced"}
  - &inhibited {$ref: "#/components/parameters/inhibited"}
  - &muted {$ref: "#/components/parameters/muted"}
  - &since {name: since, in: query, description: The start of the time range., schema: *time}
  - &until {name: until, in: query, description: The end of the time range., schema: *time}
  - &limit {name: limit, in: query, description: The maximum number of entries., schema: {type: integer, minimum: 1, maximum: 1000}}
  - &before {name: before, in: query, description: The `next` value of a previous response. Selects older entries., schema: *text}
  - &after {name: after, in: query, description: The `newest` value of a previous response. Selects newer entries., schema: *text}
  - &rejections
    401: {$ref: "#/components/responses/Unauthenticated"}
    403: {$ref: "#/components/responses/Forbidden"}
    429: {$ref: "#/components/responses/TooManyRequests"}
    503: {$ref: "#/components/responses/Unavailable"}
  - &any_error
    application/json: {schema: {anyOf: [{$ref: "#/components/schemas/Error"}, *text]}}
    text/plain: {schema: *text}
  - &suggestions
    type: array
    items: {type: object, required: [text, alerts], properties: {text: *text, alerts: *integer}}

openapi: 3.0.3
info:
  version: "1"
  x-permissions:
    public: No login is needed.
    login: Any login or token.
    view: The viewer role.
    metrics: The viewer role, or a token with the purpose `metrics`.
    send_alerts: The responder role, or a token with the purpose `alerts`.
    heartbeat: The responder role, or a token with the purpose `heartbeats` for this monitor.
    lock: The admin role for any team, or a token with the purpose `lock`.
    own_user: The user that the path names, or the admin role for the root team.
    respond: The responder role for any team, or a user who was paged for the incident.
    own_team: The responder role for the team that owns the object.
    reload: The admin role for any team.
    admin: The admin role for the root team.
security: [{password: []}, {bearer: []}, {session: []}]
paths:
  /api/v2/alerts:
    get:
      operationId: listAlerts
      tags: [Alerts]
      summary: List the firing alerts
      x-permission: view
      responses:
        <<: *rejections
        200:
          description: The alerts in Alertmanager's format.
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Alert"}}}}
        400: *v2_error
  /api/tocsin/v1/alerts:
    get:
      operationId: summarizeAlerts
      tags: [Alerts]
      summary: Count alerts by group and return the first few of each group
      x-permission: view
      parameters:
        - *filter
        - *receiver
        - *active
        - *silenced
        - *inhibited
        - *muted
        - {name: by, in: query, description: A comma-separated list of up to 8 labels to group by., schema: *text}
        - {name: groups, in: query, description: The maximum number of groups., schema: {type: integer, minimum: 0, maximum: 500}}
        - {name: alerts, in: query, description: The maximum number of alerts per group., schema: {type: integer, minimum: 0, maximum: 500}}
        - {name: fingerprint, in: query, description: Selects one alert., schema: {type: string, pattern: "^[0-9a-f]{16}$"}}
        - &local {name: local, in: query, description: Makes a global node add the local alerts that the sites share., schema: *boolean}
        - {name: forwarded, in: query, description: "If false, a global node omits the forwarded alerts.", schema: *boolean}
        - {name: team, in: query, description: Makes a global node select the alerts of this team and those below it., schema: *text}
        - {name: hosts_of, in: query, description: Makes a global node select the alerts for the hosts of this incident., schema: *text}
        - {name: q, in: query, description: "Words that must all occur in the label values or the summary, ignoring the case of ASCII letters.", schema: *text}
        - {name: newest_first, in: query, description: Sorts the active alerts by their start instead of their severity., schema: *boolean}
      responses:
        <<: *rejections
        200:
          description: The groups with the most severe alerts first.
          headers: {ETag: {required: true, schema: *text}}
          content: {application/json: {schema: {$ref: "#/components/schemas/AlertSummary"}}}
        304: *not_modified
        400: *error
  /api/tocsin/v1/labels:
    get:
      operationId: suggestLabels
      tags: [Alerts]
      summary: List label names or the values of one label
      x-permission: view
      parameters:
        - *filter
        - *receiver
        - *active
        - *silenced
        - *inhibited
        - *muted
        - *local
        - {name: name, in: query, description: The label whose values to list. By default the names are listed., schema: *text}
        - {name: like, in: query, description: A substring that each result must contain., schema: *text}
      responses:
        <<: *rejections
        200:
          description: Up to 50 names or values with the number of alerts that use each one.
          content: {application/json: {schema: {type: object, required: [v], properties: {v: *v, names: *suggestions, values: *suggestions}}}}
        304: *not_modified
        400: *error
  /api/tocsin/v1/node:
    get:
      operationId: getNode
      tags: [Web interface]
      summary: Get the name and state of this node, and the actions that the user's role does not allow
      x-permission: view
      responses:
        <<: *rejections
        200:
          description: The data for the header and banners of the web interface.
          content:
            application/json:
              schema:
                type: object
                required: [v, tier, node, denied]
                properties:
                  v: *v
                  tier: {type: string, enum: [edge, global]}
                  node: *text
                  site: {type: string, description: The site of a federated edge.}
                  other_sites: {type: string, description: "The other sites whose edges are in the cluster of this edge, separated by commas."}
                  standby: {type: boolean, description: Whether a federated edge is on standby.}
                  login_is_creator: {type: boolean, description: Whether an edge records the login as the creator of a silence and ignores `createdBy`.}
                  unreachable: {type: integer, description: The number of sites that a global node cannot reach.}
                  unreachable_sites: {<<: *texts, description: The names of up to 5 of these sites.}
                  denied: {type: object, description: The error message for each action that is not allowed., additionalProperties: *text}
  /api/v2/silences:
    get:
      operationId: listSilences
      tags: [Silences]
      summary: List silences
      x-permission: view
      parameters: [*filter]
      responses:
        <<: *rejections
        200:
          description: The silences in Alertmanager's format.
          content: {application/json: {schema: {type: array, items: {$ref: "#/components/schemas/Silence"}}}}
        304: *not_modified
        400: *v2_error
    post:
      operationId: saveSilence
      tags: [Silences]
      summary: Create or update a silence
      description: >-
        A silence at a global node applies at all sites. To make it recur, set the annotation `repeat_every` to a duration from `1h` to
        `366d`, and optionally `repeat_zone` to a time zone such as `Europe/Berlin`.
      x-permission: own_team
      requestBody: {$ref: "#/components/requestBodies/Silence"}
      responses:
        <<: *rejections
        200:
          description: The silence is saved.
          content:
            application/json:
              schema:
                type: object
                required: [silenceID]
                properties: {silenceID: *text, warning: {type: string, description: Why the silence may not work as intended.}}
        400: *v2_error
        404: *v2_error
        415: *v2_error
        422: *v2_error
  /api/v2/silence/{id}:
    parameters: [{name: id, in: path, required: true, description: The ID of the silence., schema: {type: string, format: uuid}}]
    get:
      operationId: getSilence
      tags: [Silences]
      summary: Get a silence
      x-permission: view
      responses:
        <<: *rejections
        200: {description: The silence., content: {application/json: {schema: {$ref: "#/components/schemas/Silence"}}}}
        304: *not_modified
        404: {description: The silence does not exist.}
        422: *v2_error
    delete:
      operationId: expireSilence
      tags: [Silences]
      summary: Expire a silence
      x-permission: respond
      responses:
        <<: *rejections
        200: {description: The silence has expired.}
        400: *v2_error
        404: {description: The silence does not exist.}
        422: *v2_error
  /api/v2/status:
    get:
      operationId: getStatus
      tags: [Node]
      summary: Get the node's status
      x-permission: view
      responses:
        <<: *rejections
        200: {description: The status in Alertmanager's format., content: {application/json: {schema: {$ref: "#/components/schemas/Status"}}}}
  /api/tocsin/v1/files:
    get:
      operationId: listFiles
      tags: [Node]
      summary: Report whether the configuration files loaded successfully
      x-permission: view
      responses:
        <<: *rejections
        200:
          description: One entry for each set of files.
          content:
            application/json:
              schema:
                type: object
                required: [files]
                properties:
                  files:
                    type: array
                    items:
                      type: object
                      required: [name, in_force]
                      properties:
                        name:
                          <<: *text
                          description: The set of files, which is `configuration`, `certificates`, `web`, `cluster` or `receivers`.
                        in_force:
                          type: boolean
                          description: Whether the last attempt to load the files succeeded. If not, the previous version stays active.
                        failing_since: *time
                        reason: {type: string, description: The error message.}
  /api/tocsin/v1/openapi.json:
    get:
      operationId: getOpenApiDocument
      tags: [Node]
      summary: Get this document
      x-permission: view
      responses:
        <<: *rejections
        200: {description: The OpenAPI document., content: {application/json: {schema: {type: object, required: [openapi, info, paths]}}}}
  /api/tocsin/v1/receivers/retest:
    post:
      operationId: retestReceiver
      tags: [Node]
      summary: Send a test notification to an integration whose last delivery from this node failed
      description: If the integration accepts the notification, the status check stops reporting the failure.
      x-permission: reload
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [integration], properties: {integration: {type: string, example: "team/webhook[0]"}}}
      responses:
        <<: *rejections
        200:
          description: The result of the test.
          content: {application/json: {schema: {type: object, properties: {accepted: {type: boolean}, error: *text}}}}
        400: *error
        404: *error
        429: *error
  /-/reload:
    post:
      operationId: reload
      tags: [Node]
      summary: Reload the configuration
      x-permission: reload
      responses:
        <<: *rejections
        200: {description: The new configuration is active.}
        500: {description: A file is invalid. The previous configuration stays active., content: *plain}
  /metrics:
    get:
      operationId: getMetrics
      tags: [Node]
      summary: Get Prometheus metrics
      x-permission: metrics
      responses: {<<: *rejections, 200: {description: The metrics in the Prometheus text format., content: *plain}}
  /-/healthy:
    get:
      operationId: checkHealth
      tags: [Node]
      summary: Check that the process is responsive
      x-permission: public
      security: []
      responses: {<<: *rejections, 200: {description: The process is responsive., content: *plain}}
  /-/ready:
    get:
      operationId: checkReadiness
      tags: [Node]
      summary: Check that the node is ready for requests
      description: >-
        The status is 503 while the node is starting or shutting down, while an edge waits for its cluster to settle, and while a global
        node cannot write to its database. An edge stays ready after a disk failure, because it can still send notifications.
      x-permission: public
      security: []
      responses: {<<: *rejections, 200: {description: The node is ready., content: *plain}}
  /api/tocsin/v1/history:
    get:
      operationId: queryHistory
      tags: [History]
      summary: Query the node's history
      description: The [history format](../formats/history.md) describes the entries.
      x-permission: view
      parameters:
        - *filter
        - {name: silence, in: query, description: Selects the entries about this silence., schema: *text}
        - {name: incident, in: query, description: Selects the entries about this incident., schema: *text}
        - *since
        - *until
        - *limit
        - *before
        - *after
        - {name: names, in: query, description: The maximum number of alerts per entry., schema: {type: integer, minimum: 1, maximum: 10000}}
        - {name: export, in: query, description: A comma-separated list of entry types to return as they are stored., schema: *text}
      responses: {<<: *rejections, 200: {$ref: "#/components/responses/History"}, 400: *error, 404: *error}
  /api/tocsin/v1/audit:
    get:
      operationId: queryAuditLog
      tags: [History]
      summary: Query the node's audit log
      x-permission: admin
      parameters:
        - {name: user, in: query, description: Selects a user or `token:NAME`., schema: *text}
        - {name: action, in: query, description: Selects an action such as `incident.ack`., schema: *text}
        - {name: object, in: query, description: Selects the ID or name of an object., schema: *text}
        - {name: outcome, in: query, schema: &outcome {type: string, enum: [ok, denied, failed, unknown]}}
        - *since
        - *until
        - *limit
        - *before
      responses:
        <<: *rejections
        200:
          description: The matching entries from newest to oldest.
          content:
            application/json:
              schema:
                type: object
                required: [v, entries, more]
                properties:
                  v: *v
                  entries: {type: array, items: {$ref: "#/components/schemas/AuditEntry"}}
                  more: *boolean
                  next: {type: string, description: The position at which to continue if `more` is true.}
        400: *error
        404: *error
  /api/tocsin/v1/login:
    get:
      operationId: getCurrentUser
      tags: [Sessions]
      summary: Get the current user and their roles
      x-permission: login
      responses:
        <<: *rejections
        200: {description: The current user., content: {application/json: {schema: {$ref: "#/components/schemas/CurrentUser"}}}}
  /api/tocsin/v1/logout:
    post:
      operationId: forgetPassword
      tags: [Sessions]
      summary: Make a browser forget a basic authentication password
      description: Accepts only the user name `logged-out`, with any password. The browser then remembers these credentials instead.
      x-permission: public
      security: []
      parameters: [{name: check, in: query, description: Only reports whether the browser still sends a real password., schema: *text}]
      responses:
        <<: *rejections
        200:
          description: The browser has sent the dummy credentials, or the request was a check.
          content: {application/json: {schema: {type: object, properties: {v: *v, over: *boolean}}}}
        401: {description: The browser must send the dummy credentials.}
  /api/tocsin/v1/session:
    get:
      operationId: listLoginMethods
      tags: [Sessions]
      summary: List the methods that can create a session
      x-permission: public
      security: []
      responses:
        <<: *rejections
        200:
          description: The login methods.
          content:
            application/json:
              schema:
                type: object
                required: [v, password, sso]
                properties:
                  v: *v
                  password: {type: boolean, description: Whether local accounts can log in.}
                  sso: {type: boolean, description: Whether single sign-on is configured.}
                  sso_name: {type: string, description: The display name of the identity provider.}
                  approval: {type: boolean, description: Whether `tocsinctl login` can be approved in a browser.}
    post:
      operationId: logIn
      tags: [Sessions]
      summary: Create a session with the password of a local account
      description: >-
        The session works on every global node, or on the edges with the same `session_secret`. An edge responds with status 404 unless its
        web configuration file has an `access` section.
      x-permission: login
      security: [{password: []}]
      parameters: [{name: token, in: query, description: Returns a bearer token instead of setting a cookie., schema: *boolean}]
      responses: {<<: *rejections, 200: {$ref: "#/components/responses/Session"}, 400: *error}
    delete:
      operationId: logOut
      tags: [Sessions]
      summary: End the current session
      x-permission: login
      parameters: [{name: all, in: query, description: Ends all sessions of the user., schema: *boolean}]
      responses: {<<: *rejections, 200: {$ref: "#/components/responses/Done"}}
  /:
    get:
      operationId: getWebInterface
      tags: [Web interface]
      summary: Get the web interface
      x-permission: public
      security: []
      responses: {<<: *rejections, 200: {$ref: "#/components/responses/StaticFile"}, 304: *not_modified}
  /web/{file}:
    get:
      operationId: getWebFile
      tags: [Web interface]
      summary: Get a script or a style sheet
      x-permission: public
      security: []
      parameters: [{$ref: "#/components/parameters/file"}]
      responses: {<<: *rejections, 200: {$ref: "#/components/responses/StaticFile"}, 304: *not_modified, 404: *error}
  /api/v1/sms:
    get: &sms_callback
      operationId: receiveSmsCallback
      tags: [Webhooks]
      summary: Receive a reply or a delivery report from an SMS gateway
      description: >-
        The receiver's `sms.fields` can rename the fields. The status is 403 if the secret is wrong, 404 if no receiver has an `sms` block,
        and 413 above 16 KiB. An edge accepts callbacks for the receivers in its standby steps.
      x-permission: public
      security: []
      parameters:
        - {name: secret, in: query, description: The callback secret. It can also be a bearer token., schema: *text}
        - {name: from, in: query, description: The phone number that sent the reply., schema: *text}
        - {name: text, in: query, description: The text of the reply., schema: *text}
        - {name: id, in: query, description: The `.SMS.ID` of the text that a report is about., schema: *text}
        - {name: status, in: query, description: The delivery status., schema: *text}
      responses: {<<: *rejections, 200: {description: The callback was applied or ignored.}, 400: *error, 404: *error, 413: *error}
    post:
      <<: *sms_callback
      operationId: receiveSmsCallbackBody
      summary: Receive an SMS gateway's callback as a form or as JSON
      requestBody:
        content:
          application/json: {schema: {type: object, additionalProperties: true}}
          application/x-www-form-urlencoded: {schema: {type: object, additionalProperties: *text}}
  /robots.txt:
    get:
      operationId: getRobots
      tags: [Web interface]
      summary: Get the rules for web crawlers
      x-permission: public
      security: []
      responses: {<<: *rejections, 200: {$ref: "#/components/responses/StaticFile"}, 304: *not_modified}

components:
  securitySchemes:
    password: {type: http, scheme: basic, description: A local account from the web configuration file.}
    bearer:
      type: http
      scheme: bearer
      description: An API token (`tocsin_t_...`) from `tocsinctl token create`, or a session token (`tocsin_s_...`).
    session: {type: apiKey, in: cookie, description: The session cookie of a browser.}
    linkKey:
      type: apiKey
      in: header
      name: Tocsin-Key
      description: >-
        The key from the link in a page, which is `KEY` in `?key=KEY` or `?i=ID.KEY`. It acts as the paged user and needs the full ID of the
        incident or digest. A digest's key also works for its incidents. An invalid or expired key gets status 403.
  parameters:
    filter:
      name: filter
      in: query
      description: Label matchers that must all match, such as `alertname="DiskFull"`.
      schema: *texts
    receiver: {name: receiver, in: query, description: A regular expression for the name of the receiver., schema: *text}
    active: {name: active, in: query, description: Set to false to omit alerts that are not suppressed., schema: *boolean}
    silenced: {name: silenced, in: query, description: Set to false to omit silenced alerts., schema: *boolean}
    inhibited: {name: inhibited, in: query, description: Set to false to omit inhibited alerts., schema: *boolean}
    muted: {name: muted, in: query, description: Set to false to omit muted alerts., schema: *boolean}
    state:
      name: state
      in: query
      description: Selects incidents by state. The value `open` selects triggered and acknowledged incidents.
      schema: {type: string, enum: [triggered, acknowledged, resolved, open]}
    withSuppressed:
      name: suppressed
      in: query
      description: Set it to false to omit suppressed incidents. Like `state`, it does not affect the counts.
      schema: {type: boolean, default: true}
    incidentSearch:
      name: q
      in: query
      description: Selects the incidents that have all of these words in their ID, title, subject, summary, team or sites. The maximum is 200 bytes.
      schema: {type: string, maxLength: 200}
    urgency: {name: urgency, in: query, description: Selects incidents by urgency., schema: {type: string, enum: [high, low]}}
    incidentOrder:
      name: order
      in: query
      description: >-
        The order `priority` lists unacknowledged, acknowledged, suppressed and then resolved incidents. The first two groups are sorted by
        urgency, severity and age.
      schema: {type: string, enum: [newest, priority]}
    incidentOffset: {name: offset, in: query, description: The number of incidents to skip., schema: {type: integer, minimum: 0, default: 0}}
    team: {name: team, in: query, description: Selects one team., schema: *text}
    site: {name: site, in: query, description: Selects the incidents that affect this site., schema: *text}
    incident:
      name: id
      in: path
      required: true
      description: The ID of the incident. Unless you use a link key, you can shorten it to a unique prefix of at least 6 digits.
      schema: {type: string, pattern: "^[0-9a-f]{6,24}$"}
    digest: {name: id, in: path, required: true, description: The ID of the digest., schema: {type: string, pattern: "^[0-9a-f]{16}$"}}
    file: {name: file, in: path, required: true, description: The name of the file., schema: *text, example: app.js}
  requestBodies:
    Comment:
      content: {application/json: {schema: {type: object,
        properties: {comment: {<<: *text, description: "A comment of up to 1,000 bytes, or 200 bytes at an edge."}}}}}
    Note:
      required: true
      content:
        application/json: {schema: {type: object, required: [comment], properties: {comment: {type: string, minLength: 1, maxLength: 1000}}}}
    Snooze:
      required: true
      content:
        application/json:
          schema:
            type: object
            description: Set either `duration` or `until`. A snooze can last up to 7 days.
            properties:
              duration: {<<: *text, description: "A duration such as `30m`, `2h` or `1d`."}
              until: *time
              comment: *text
              viewed: {type: string, description: "With a link key, the `viewed` value of the displayed incident. The answer also covers those alerts."}
              skip_suppressed: {type: boolean, description: Makes a global node respond with status 409 if the incident is suppressed.}
          example: {duration: 2h, comment: Waiting for the rebuild}
    BulkAction:
      required: true
      content:
        application/json:
          schema:
            type: object
            description: >-
              Set at least one of `matchers`, `team` and `site`. Only open incidents are selected. The action `ack` selects only triggered
              incidents, and `unack` selects only acknowledged incidents. The actions `ack`, `snooze` and `resolve` skip suppressed incidents.
            required: [act]
            properties:
              act: {type: string, enum: [ack, snooze, unack, takeback, resolve, note, escalate, responders, reassign]}
              matchers: {<<: *texts, description: Selects the incidents in which a firing alert matches all of these matchers.}
              team: *text
              site: *text
              only: {<<: *texts, description: Full incident IDs that further restrict the selection.}
              most:
                type: integer
                minimum: 1
                maximum: 500
                default: 100
                description: If more incidents match, the node changes nothing and responds with status 409.
              with: {type: object, description: The request body of the action.}
              dry_run: {type: boolean, description: Lists the selected incidents and changes nothing.}
          example: {act: note, team: storage, with: {comment: The replacement disk has arrived}}
    Silence:
      required: true
      content:
        application/json:
          schema: {$ref: "#/components/schemas/SilenceRequest"}
          example:
            matchers: [{name: alertname, value: Maintenance, isRegex: false}]
            startsAt: "2099-01-01T10:00:00Z"
            endsAt: "2099-01-01T12:00:00Z"
            createdBy: alice
            comment: New racks
  responses:
    Error:
      description: The request is invalid or too large, or the object does not exist. The body gives the reason.
      content: *any_error
    V2Error:
      description: >-
        Under `/api/v2`, the body gives the reason in Alertmanager's format. Status 415 means a wrong `Content-Type`, and 422 means a
        missing field or a malformed ID.
      content:
        application/json:
          schema: {anyOf: [*text, {type: object, required: [code, message], properties: {code: *integer, message: *text}}]}
        text/plain: {schema: *text}
    Conflict:
      description: >-
        The action is not possible in the current state, for example because the incident is resolved or the edge is not on standby.
      content: *any_error
    Unauthenticated:
      description: The credentials are missing, wrong or expired.
      headers: {WWW-Authenticate: {description: "Omitted for `X-Requested-With: tocsin` if the node has sessions.", schema: *text}}
      content: *any_error
    Forbidden:
      description: The client lacks a permission, or a browser sent a write request from an origin that `--web.cors.origin` does not allow.
      content: *any_error
    TooManyRequests:
      description: >-
        The client has sent too many wrong credentials or has reached a limit of this endpoint. Wait for the time in `Retry-After`.
      headers: {Retry-After: {description: The number of seconds to wait., schema: *integer}}
      content: *any_error
    Unavailable:
      description: >-
        The node is starting, overloaded or unable to save the change. Retry the request, at the `url` or after the time `begins_at` if the
        response has one. If the node crashes after the error `not_stored`, the change may have been saved anyway.
      headers: {Retry-After: {description: The number of seconds to wait., schema: *integer}}
      content: *any_error
    NotModified: {description: The response has not changed since the `ETag` in `If-None-Match`.}
    Done:
      description: The change is saved.
      content: {application/json: {schema: {type: object, required: [v], properties: {v: *v}}}}
    StaticFile:
      description: The file.
      headers: {ETag: {required: true, schema: *text}}
      content:
        text/html: {schema: *text}
        text/css: {schema: *text}
        text/javascript: {schema: *text}
        text/plain: {schema: *text}
        image/svg+xml: {schema: *text}
        image/png: {schema: {type: string, format: binary}}
        application/manifest+json: {schema: {type: object}}
    Session:
      description: The session has begun.
      headers: {Cache-Control: {schema: *text}, Set-Cookie: {description: Omitted if the response contains a token., schema: *text}}
      content:
        application/json:
          schema: {type: object, required: [v, user, expires_at], properties: {v: *v, user: *text, expires_at: *time, token: *text}}
    Effective:
      description: The action is saved and has taken effect.
      content: {application/json: {schema: {$ref: "#/components/schemas/ActionResult"}}}
    Unconfirmed:
      description: The action is saved, but other nodes have not confirmed it. Another page may still be sent.
      content: {application/json: {schema: {$ref: "#/components/schemas/ActionResult"}}}
    BulkResult:
      description: The result for each incident. The status is 202 or 409 if any action was unconfirmed or failed.
      content:
        application/json:
          schema:
            type: object
            properties:
              v: *v
              error: {type: string, description: Present if the node changed nothing.}
              matching: *integer
              incidents:
                type: array
                items:
                  type: object
                  description: A dry run returns the fields of the incident instead of `status` and `answer`.
                  required: [id]
                  properties: {id: *text, status: *integer,
                    answer: {type: object,
                    description: "The response body of the action. If it has an error and a `url`, retry the action at that node."}}
    Digest:
      description: The digest and its incidents.
      content:
        application/json:
          schema:
            type: object
            required: [v, id, incidents, missing]
            properties:
              v: *v
              id: *text
              code: {type: integer, description: The reply code for text messages.}
              sent_at: *time
              unreachable: {$ref: "#/components/schemas/Unreachable"}
              incidents: {type: array, items: {$ref: "#/components/schemas/Incident"}}
              missing: {type: integer, description: The number of the digest's incidents that this node cannot find.}
              you: {<<: *text, description: The user who made the request.}
              by_link: {<<: *boolean, description: Whether the request used a link key.}
              denied: {type: object, description: At a global node. Has the key `ack` if the user may not acknowledge., additionalProperties: *text}
    DigestResult:
      description: The number of incidents with each outcome. The status is 202 if an acknowledgement is unconfirmed.
      content:
        application/json:
          schema:
            type: object
            required: [v, effective, acknowledged]
            properties: {v: *v, effective: *boolean, acknowledged: *integer, already_acknowledged: *integer, resolved: *integer, missing: *integer,
                         skipped: {<<: *integer,
                         description: The number of incidents that were reassigned or have reopened since the digest.},
                         warning: {<<: *text, description: Counts the alerts that are still unacknowledged.},
                         skipped_because: {<<: *text, description: Names the first five skipped incidents.}}
    Heartbeats:
      description: The heartbeat monitors.
      content:
        application/json:
          schema:
            type: object
            required: [heartbeats]
            properties: {heartbeats: {type: array, items: {$ref: "#/components/schemas/Heartbeat"}}}
    History:
      description: The matching entries from newest to oldest.
      content:
        application/json:
          schema:
            type: object
            required: [lines, more]
            properties:
              lines: {type: array, items: {$ref: "#/components/schemas/HistoryEntry"}}
              alerts: {type: object, description: The labels of the alerts by fingerprint., additionalProperties: *labels}
              newest: {type: string, description: The position of the newest entry that was searched.}
              more: *boolean
              next: {type: string, description: The position at which to continue if `more` is true.}
  schemas:
    Unreachable:
      type: object
      description: At a global node. Present if an alert is firing at a site with which no global node is in contact.
      properties:
        sites: {<<: *texts, description: The names of up to 5 such sites.}
        may_page: {type: boolean, description: Whether their edges may page on standby.}
        message: {type: string, description: A warning for the user.}
        urls: {<<: *texts, description: The web addresses of up to 10 of their edges.}
    Version: {type: integer, enum: [1], description: The version of the response format.}
    Labels: {type: object, additionalProperties: *text}
    Error:
      type: object
      required: [error]
      properties:
        error: {type: string, description: A message for people. Its wording can change.}
        detail: {type: string, description: An explanation of the error `not_stored`.}
        url: {type: string, description: The node at which to retry the request.}
    ActionResult:
      type: object
      required: [v]
      properties:
        v: *v
        effective: {<<: *boolean, description: False if the status is 202.}
        node: {type: string, description: The paging node that has not confirmed the action.}
        url: {<<: *text, description: The URL of `node`.}
        unreachable_node: {<<: *text, description: An unreachable global node that may still be paging for a manual incident.}
        paging: {type: string, description: The users and receivers that the request pages first.}
        warning: {type: string, description: "Names the silences that no longer apply after a reassignment, or the alerts and the attachment that an answer leaves."}
        cut_off:
          <<: *texts
          description: The sites that have not received the action. If they are on standby, also acknowledge the incident on their edges.
    CurrentUser:
      type: object
      required: [v, user, by, logout_url]
      properties:
        v: *v
        user: {type: string, description: Empty for an anonymous request. An API token acts as `token:NAME`.}
        by:
          type: string
          description: One of `password`, `certificate`, `proxy`, `session`, `sso` and `token`. Empty for an anonymous request.
        logout_url: {type: string, description: The logout URL of the reverse proxy.}
        expires_at: *time
        purpose: {type: string, description: The only purpose of the API token.}
        groups: {type: array, items: *text, description: "For single sign-on, the login's groups that a grant names."}
        other_groups: {type: string, description: "The login's groups that matched no grant, as text for display."}
        roles:
          type: array
          description: Present if the configuration has an `access` section. Roles on an edge have no team.
          items: {type: object, required: [role], properties: {team: *text, role: {type: string, enum: [viewer, responder, admin]}}}
    Heartbeat:
      type: object
      required: [name, state]
      properties:
        name: *text
        state: {type: string, enum: [ok, missing, waiting, failed], description: A monitor is `waiting` until its first heartbeat.}
        every: *text
        last: {<<: *time, description: The time of the most recent heartbeat.}
    AuditEntry:
      type: object
      required: [at, position, action, user, by, outcome]
      properties:
        at: *time
        position: *text
        action: *text
        user: *text
        by: {type: string, description: The kind of login.}
        login: {type: string, description: The login name if it differs from the user's name.}
        object: *text
        from: {type: string, description: The address of the client or of the reverse proxy.}
        forwarded_for: *text
        method: *text
        path: *text
        status: *integer
        request: {type: string, description: The first 2 KiB of the request body.}
        outcome: *outcome
        reason: *text
        incidents: {type: array, description: The results of a bulk action., items: {type: object, properties: {id: *text, status: *integer}}}
        trigger: {type: string, description: The cause of a start or reload.}
        files:
          type: array
          description: The files that a start or reload has read.
          items: {type: object, required: [path], properties: {path: *text, sha256: *text, state: *text, active_sha256: *text}}
        left_out: {type: integer, description: The number of earlier rejected attempts that exceeded the rate limit.}
    HistoryEntry:
      type: object
      description: The other fields depend on the type of the entry.
      required: [what, at_ms]
      properties:
        what: {type: string, description: The type of the entry.}
        at_ms: {type: integer, description: Milliseconds since the Unix epoch.}
        mono_ms: *integer
        fp: {type: string, description: The fingerprint of the alert.}
        incident: *text
        user: *text
        cause: *text
    IncidentCounts:
      type: object
      description: The number of incidents that match every filter except `state`.
      required: [open, triggered, acknowledged, resolved, unacknowledged, suppressed]
      properties:
        open: *integer
        triggered: *integer
        triggered_suppressed: {type: integer, description: The triggered incidents that are suppressed.}
        acknowledged: *integer
        resolved: *integer
        unacknowledged: {type: integer, description: The open incidents that are not suppressed and need an acknowledgement.}
        suppressed: {type: integer, description: The open incidents that are suppressed.}
    Incident:
      type: object
      required: [id, state, title, severity, team, affected_sites, opened_at]
      properties:
        id: {<<: *text, description: "An ID of 24 hexadecimal digits, which is the same on all global nodes."}
        state: {type: string, enum: [triggered, acknowledged, resolved]}
        title: *text
        detail: {type: string, description: The label values that distinguish the incident from others with the same title.}
        display_detail: {type: string, description: "If present, the text to show instead of `detail`, which names an exporter or is too long."}
        subject:
          type: string
          description: What the alerts are about, such as their hosts or pods. It omits what the title and its detail show, and its wording may change.
        summary: {type: string, description: The first 300 bytes of an alert's summary or description. A global node returns it only in lists.}
        severity:
          type: string
          enum: [none, info, warning, error, critical]
          description: The highest severity of the firing alerts. For a resolved incident, the highest severity that anyone was paged for.
        team: {type: string, description: The team that owns the incident.}
        generation: {type: integer, description: The number of this occurrence.}
        affected_sites: {<<: *texts, description: Every site that has reported an alert during this occurrence.}
        opened_at: *time
        acked_by: {<<: *text, description: The user of the most recent acknowledgement that is still active.}
        snoozed_until: *time
        may_return: {type: boolean, description: "True if the incident is resolved, but you can still answer its page in case the alerts return."}
        paged_by: {type: string, description: The node that sends the incident's pages.}
    Escalation:
      type: object
      description: The remaining escalation steps, if no one responds and every page is delivered.
      required: [steps, end]
      properties:
        steps:
          type: array
          items:
            type: object
            required: [step, pages]
            properties:
              team: *text
              policy: *text
              round: *integer
              step: *integer
              at: {<<: *time, description: "Absent if no step is due, for example while the incident is silenced."}
              fallback: {<<: *boolean, description: True for the root team's steps after the owning team's policy.}
              last_responder: {<<: *boolean, description: True for a page about new alerts to the user who acknowledged.}
              pages: {type: array, items: {type: object, properties: {user: *text, receiver: *text, after_ms: *integer}}}
        end:
          type: object
          required: [kind]
          properties:
            kind: {type: string, enum: [ended, repeats, paused, support_hours_begin, support_hours_end, limit]}
            why: *text
            at: *time
    TimelineEntry:
      type: object
      required: [at, what]
      properties: {at: *time, what: {type: string, description: "The [type of the entry](global-api.md#timelineentrytype)."},
        node: {<<: *text, description: The node that first recorded the entry.}, who: *text, text: *text, id: *text}
    Alert:
      type: object
      required: [labels, annotations, fingerprint, receivers, startsAt, endsAt, updatedAt, status]
      properties:
        labels: *labels
        annotations: *labels
        fingerprint: {type: string, description: A hash of the labels.}
        generatorURL: *text
        receivers: {type: array, items: {$ref: "#/components/schemas/Receiver"}}
        startsAt: *time
        endsAt: *time
        updatedAt: *time
        status:
          type: object
          required: [state, silencedBy, inhibitedBy, mutedBy]
          properties: {state: {type: string, enum: [active, suppressed, unprocessed]}, silencedBy: *texts, inhibitedBy: *texts, mutedBy: *texts}
    Receiver: {type: object, required: [name], properties: {name: *text}}
    SilenceReference:
      type: object
      required: [id]
      properties: {id: *text, created_by: *text, comment: *text, ends_at: *time}
    AlertSummary:
      type: object
      required: [v, alerts, active, matching_groups, groups]
      properties:
        v: *v
        alerts: {type: integer, description: The number of matching alerts.}
        active: {type: integer, description: The number of matching alerts that are not suppressed.}
        local: {type: integer, description: The number of matching local alerts.}
        searched: {type: boolean, description: True if the node has applied `q`. Otherwise absent.}
        matching_groups: *integer
        groups:
          type: array
          items:
            type: object
            required: [labels, alerts, active, shown]
            properties:
              labels: *labels
              receiver: *text
              muted_by: *texts
              alerts: *integer
              active: *integer
              local: *integer
              omitted: {type: integer, description: The number of local alerts that their sites only count.}
              severity: *text
              shown:
                type: array
                items:
                  type: object
                  required: [fingerprint, labels]
                  properties:
                    fingerprint: *text
                    starts_at: *time
                    labels: *labels
                    annotations: *labels
                    generator_url: *text
                    silenced_by: {type: array, items: {$ref: "#/components/schemas/SilenceReference"}}
                    inhibited_by: {type: array, items: {type: object, properties: {fingerprint: *text, alertname: *text}}}
                    muted_by: *texts
                    suppressed: *text
                    inhibited: {type: boolean, description: True if a rule of the global tier inhibits the alert. Otherwise absent.}
                    team: *text
                    local_silence:
                      type: object
                      description: On a global node, a silence of the alert's site that suppresses it, if the site shares that silence.
                      properties: {id: *text, created_by: *text, comment: *text, ends_at: *time, edge_url: *text}
                    local:
                      type: object
                      description: Present for a local alert, which opens no incident.
                      properties: {state: {type: string, enum: [active, silenced, inhibited, muted]}, edge_url: *text}
    Matcher:
      type: object
      required: [name, value, isRegex]
      properties:
        name: *text
        value: *text
        isRegex: {type: boolean, description: Whether the value is a regular expression for the whole label value.}
        isEqual: {type: boolean, default: true, description: Set to false to negate the matcher.}
    SilenceRequest:
      type: object
      required: [matchers, startsAt, endsAt, createdBy, comment]
      properties: &silence_fields
        id: {type: string, description: The ID of the silence. Omit it to create a silence.}
        matchers: {type: array, minItems: 1, items: {$ref: "#/components/schemas/Matcher"}}
        startsAt: *time
        endsAt: *time
        createdBy: {type: string, description: The author. The node may replace the value with the name of the logged-in user.}
        comment: *text
        annotations: *labels
    Silence:
      type: object
      required: [id, matchers, startsAt, endsAt, updatedAt, createdBy, comment, status]
      properties:
        <<: *silence_fields
        updatedAt: *time
        status: {type: object, required: [state], properties: {state: {type: string, enum: [pending, active, expired]}}}
        matcherSets: {type: array, description: All matcher sets of a silence that has more than one., items: {}}
    Status:
      type: object
      required: [cluster, config, uptime, versionInfo]
      properties:
        cluster:
          type: object
          required: [status]
          properties:
            name: *text
            status: {type: string, enum: [ready, settling, disabled]}
            peers: {type: array, items: {type: object, properties: {name: *text, address: *text, url: *text}}}
            peersExpected: {<<: *integer, description: The number of edges that the site should have.}
            peersMissing: *integer
            globalNodes: {type: array, items: {type: object, properties: {name: *text, url: *text,
              answers: {<<: *boolean, description: Whether the edge can reach the global node.}, error: *text}}}
        config: {type: object, properties: {original: {type: string, description: The active configuration without its secrets.}}}
        uptime: {<<: *time, description: The time when the node started.}
        versionInfo: {type: object, description: The compatible version of Alertmanager., additionalProperties: *text}
    # No endpoint refers to the following schemas. They describe values and outgoing requests for the generated reference.
    TimelineEntryType:
      type: string
      description: The values of `what` in a timeline entry.
      anyOf:
        - {enum: [opened, resolved, reopened], description: The state of the incident changed.}
        - {enum: [superseded], description: A later occurrence of the incident replaced this occurrence.}
        - {enum: [site affected], description: A site reported its first alert for the incident.}
        - {enum: [severity, threshold], description: "The severity increased, or the number of affected sites reached `on_sites`."}
        - {enum: [new alerts], description: New alerts in the incident caused a page.}
        - {enum: [owner], description: The owning team changed.}
        - {enum: [step, exhausted], description: "An escalation step ran, or the escalation policy ended."}
        - {enum: [deferred], description: The escalation is waiting for support hours.}
        - {enum: [inhibited, uninhibited], description: An inhibition by a rule in `global.yml` started or ended.}
        - {enum: [nobody], description: An escalation step found no one to page.}
        - {enum: [paged, page refused], description: A receiver accepted or rejected a page.}
        - {enum: [page unconfirmed], description: "A page was sent, but its receiver has not responded. A response replaces this entry."}
        - {enum: [not delivered], description: The provider reported that a page did not reach its recipient.}
        - {enum: [told, not told], description: "A follow-up notification was sent, or could not be sent."}
        - {enum: [acknowledged, unacknowledged], description: An acknowledgement or a snooze began or ended.}
        - {enum: [standby acknowledgement], description: An acknowledgement from standby did not stop the escalation.}
        - {enum: [note, escalated, responder, reassigned, update], description: A user performed this action.}
        - {enum: [attached, detached], description: "A user attached the incident to its cause, or took it back."}
        - {enum: [released], description: An attachment ended without a page.}
        - {enum: [cause], description: A user attached other incidents to this one.}
    WebhookPayload:
      type: object
      description: >-
        tocsin sends a `POST` request with a JSON body in version 4 of the Alertmanager webhook format, so existing endpoints work without
        changes. To inspect the requests, run `tocsinctl receivers listen` on the node's machine and set `url` to `http://127.0.0.1:9199/`.

        To send your own JSON instead, set `payload` in the webhook's configuration. Include `{{ .Status }}` in the payload or the URL,
        because tocsin otherwise does not notify your endpoint when an incident resolves or reopens.
      properties:
        receiver: {<<: *text, description: The name of the receiver.}
        status:
          <<: *text
          description: >-
            The value is `resolved` if all alerts are resolved, and otherwise `firing`. The `acknowledged` and `reassigned`
            [events](#events) have their own name as the status.
        alerts:
          type: array
          description: The alerts in the group.
          items:
            type: object
            properties:
              status: {type: string, enum: [firing, resolved]}
              labels: *labels
              annotations: *labels
              startsAt: *time
              endsAt: {<<: *time, description: "For a firing alert, the value is `0001-01-01T00:00:00Z`."}
              generatorURL: *text
              fingerprint: *text
              suppressed: {type: boolean, description: "In a page, true if the alert is silenced, inhibited or muted. Otherwise absent."}
              expired:
                type: boolean
                description: In an incident's `resolved` event, true if the sender only stopped reporting the alert. Otherwise absent.
        notification_reason:
          <<: *text
          description: >-
            One of `first notification`, `new alerts added`, `some alerts resolved`, `all alerts resolved` and `repeat interval elapsed`. A
            page has its [reason](#reasons) instead.
        groupLabels: {type: object, description: The labels by which the alerts are grouped., additionalProperties: *text}
        commonLabels: {type: object, description: The labels that all listed alerts share., additionalProperties: *text}
        commonAnnotations: {type: object, description: The annotations that all listed alerts share., additionalProperties: *text}
        routeLabels: {type: object, description: The `labels` of the route., additionalProperties: *text}
        externalURL: {<<: *text, description: The external URL of the node that sent the request.}
        version: {type: string, enum: ["4"]}
        groupKey: {<<: *text, description: "An identifier for the group, which stays the same across restarts."}
        truncatedAlerts: {<<: *integer, description: The number of alerts that were omitted because of `max_alerts` or a size limit.}
        tocsin: {$ref: "#/components/schemas/WebhookIncident"}
      example:
        receiver: tickets
        status: firing
        alerts:
          - status: firing
            labels: {alertname: DiskFull}
            annotations: {}
            startsAt: "2026-12-26T12:57:45.693Z"
            endsAt: "0001-01-01T00:00:00Z"
            generatorURL: ""
            fingerprint: "3af1602dae201e00"
        notification_reason: first notification
        groupLabels: {alertname: DiskFull}
        commonLabels: {alertname: DiskFull}
        commonAnnotations: {}
        routeLabels: {}
        externalURL: "http://e1.fra1.example.org:9093"
        version: "4"
        groupKey: '{}:{alertname="DiskFull"}'
        truncatedAlerts: 0
    WebhookIncident:
      type: object
      description: >-
        Pages and their follow-up notifications have the top-level field `tocsin`, whether they come from a global node or from an edge on
        standby.

        To avoid paging anyone twice, store each `dedup_key` for a day and ignore requests with a key that you have already seen. A
        follow-up notification has its own key, so use `incident` to find its page.
      properties:
        incident: {<<: *text, description: The ID of the incident or digest.}
        generation: {<<: *integer, description: The number of this occurrence of the incident.}
        affected_sites: {<<: *texts, description: The sites that the incident affects.}
        team:
          <<: *text
          description: The owning team, or the user in a `reassigned` event for a user. Empty in a digest that covers several teams.
        phase: {<<: *integer, description: The value is 0 for the owning team's policy and 1 for the root team's policy.}
        round: {<<: *integer, description: "The round of the escalation policy, counted from 0."}
        step: {<<: *integer, description: "The step of the escalation policy, counted from 0."}
        target: {<<: *text, description: "The receiver, or `USER/RECEIVER` if the page follows a user's notification rule."}
        reason: {$ref: "#/components/schemas/WebhookReason"}
        dedup_key: {<<: *text, description: The same on every attempt and from every node. It is also in the `Idempotency-Key` header.}
        possible_duplicate: {<<: *text, description: "Why the page may be a duplicate, or an empty string."}
        severity: {<<: *text, description: The severity of the incident.}
        ack_url:
          <<: *text
          description: The endpoint that acknowledges the incident or digest. Empty from an edge and in a digest of follow-up notifications.
        event: {$ref: "#/components/schemas/WebhookEvent"}
        title: {<<: *text, description: The title of the incident or digest.}
        url:
          <<: *text
          description: >-
            A link to the web interface, which contains a secret key if the recipient is a user. Empty in an edge's follow-up notifications.
        opened_at: {<<: *time, description: When the incident opened.}
        ended_at: {<<: *time, description: When the incident resolved. Absent while it is open.}
        by: {<<: *text, description: "The user whose action caused the notification, if any."}
        comment: {<<: *text, description: "The comment of that user, if any."}
        detail: {<<: *text, description: "The label values that distinguish the incident from others with the same title, if any."}
        explanation: {<<: *text, description: "A sentence that adds to `reason`, if any. For example, it names the cause of an attached incident."}
        also_open: {<<: *text, description: "A sentence that names the causes of outages at the same site, if any."}
        suppressed_alerts:
          <<: *integer
          description: >-
            The number of suppressed alerts that are firing besides those that caused the notification, if any. A page lists them last,
            and a `resolved` event omits them.
        expired_alerts: {<<: *integer, description: "The number of alerts that resolved only because their sender stopped reporting them, if any."}
        unacknowledged_alerts: {<<: *integer, description: "In an `acknowledged` event, the number of firing alerts that still need an answer, if any."}
        urgency: {type: string, enum: [low], description: Absent for high urgency.}
        digest:
          type: object
          description: >-
            Present in a digest, which a webhook receives only if its receiver has `digest: true`. A retry can change the digest's
            incidents, ID and `dedup_key`, so use the `dedup_key` of each incident to detect duplicates.
          properties:
            count: {type: integer, description: The number of incidents.}
            earlier: {type: object, properties: {incident: *text, title: *text, detail: *text}}
            incidents:
              type: array
              description: Up to 100 incidents, which can have different events. The top-level `alerts` has one alert for each incident.
              items:
                type: object
                properties:
                  {incident: *text, event: *text, title: *text, severity: *text, team: *text, dedup_key: *text, detail: *text, explanation: *text,
                   also_open: *text, affected_sites: *texts, suppressed_alerts: *integer, expired_alerts: *integer, unacknowledged_alerts: *integer}
    FirstAlert:
      type: object
      description: The texts of the incident's most important alert. Unacknowledged alerts come first.
      properties: {summary: *text, description: *text}
    WebhookEvent:
      type: string
      description: >-
        Only `page` requires action from the recipient. The other events are follow-up notifications. A webhook receives `acknowledged` and
        `reassigned` only if you set `send_acknowledged: true`.
      anyOf:
        - {enum: [page], description: The recipient is asked to acknowledge the incident.}
        - {enum: [acknowledged], description: A user acknowledged the incident.}
        - {enum: [reassigned], description: The incident has a new owner.}
        - {enum: [resolved], description: The incident is resolved.}
        - enum: [reopened]
          description: The incident is firing again after a `resolved` event. If it is still acknowledged, `by` names the user.
    WebhookReason:
      type: string
      description: >-
        A page has one of the following reasons. The number `N` distinguishes events of the same kind. The suffix `:reminder:N` marks a
        reminder, and `:redial` marks a second call after a busy line. If `severity` or `threshold` repeats during a step, it includes the
        new value, as in `severity:critical`.

        In a follow-up notification, the reason equals the event, with two exceptions. A `reopened` event has `firing_again`, and a
        `resolved` event has `fires_again` if a new occurrence has already opened.
      anyOf:
        - {title: "`step`", description: "An escalation step started, or new alerts have replaced those in the earlier pages."}
        - {title: "`suppression_ended`", description: "A silence or an inhibition ended, so the current step is paged again, or the first step after a long pause."}
        - {title: "`ack_ended`", description: The acknowledgement or snooze ended.}
        - {title: "`shift_change`", description: The recipient came on call while the incident was unacknowledged.}
        - {title: "`urgency`", description: The escalation restarted because the urgency changed from low to high.}
        - {title: "`support_hours`", description: The escalation restarted because the team's support hours began.}
        - {title: "`owner`", description: The incident moved to another team.}
        - {title: "`given:N`", description: The incident was reassigned to the recipient.}
        - {title: "`responder:N`", description: The recipient was added as a responder.}
        - {title: "`new_alerts:N`", description: New alerts fired after the incident was acknowledged.}
        - {title: "`firing_again`", description: The unacknowledged incident reopened after its resolved notification.}
        - {title: "`reopened`", description: The incident reopened and must be acknowledged again.}
        - {title: "`severity`", description: The severity of the incident increased.}
        - {title: "`threshold`", description: The incident spread to the number of sites in the rule's `on_sites`.}
        - {title: "`standby`", description: An edge on standby sent the page.}
        - {title: "`digest`", description: The request is a digest of several pages or several follow-up notifications.}
    WebhookStatus:
      type: integer
      description: >-
        The HTTP status of your response determines whether tocsin retries. The delay between retries grows from about 500 milliseconds to
        90 seconds. An edge retries a notification from its own routes for one `group_interval`, or for at least 10 seconds.
      anyOf:
        - {title: "2xx", description: The notification is delivered. tocsin ignores the response body.}
        - {title: "3xx", description: "tocsin follows the redirect, unless `follow_redirects` is false."}
        - {title: "408, 429, 5xx", description: tocsin retries the request. It honors a `Retry-After` header of up to 90 seconds.}
        - {title: "413", description: "tocsin immediately resends the request with half as many alerts, until the payload fits."}
        - title: "Any other status"
          description: tocsin does not retry. An edge sends the notification again at the next `group_interval`.
        - {title: "No response", description: "tocsin retries the request, so your endpoint may receive a notification more than once."}
