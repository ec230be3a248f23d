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
                  standby: {type: boolean, description: Whether a federated edge is on standby.}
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
                        name: *text
                        in_force: {type: boolean, description: Whether the last attempt to load the files succeeded.}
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
      x-permission: public
      security: []
      responses: {<<: *rejections, 200: {description: The node is ready., content: *plain}}
  /api/tocsin/v1/history:
    get:
      operationId: queryHistory
      tags: [History]
      summary: Query the node's history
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
    post:
      operationId: logIn
      tags: [Sessions]
      summary: Create a session with the password of a local account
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
    bearer: {type: http, scheme: bearer, description: An API token (`tocsin_t_...`) or a session token (`tocsin_s_...`).}
    session: {type: apiKey, in: cookie, description: The session cookie of a browser.}
    linkKey: {type: apiKey, in: header, name: Tocsin-Key, description: The key from the link in a page.}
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
    incidentSearch:
      name: q
      in: query
      description: Selects the incidents that have all of these words in their ID, title, summary, team or sites. The maximum is 200 bytes.
      schema: {type: string, maxLength: 200}
    urgency: {name: urgency, in: query, description: Selects incidents by urgency., schema: {type: string, enum: [high, low]}}
    incidentOrder:
      name: order
      in: query
      description: With `priority`, unacknowledged and severe incidents come first.
      schema: {type: string, enum: [newest, priority]}
    incidentOffset: {name: offset, in: query, description: The number of incidents to skip., schema: {type: integer, minimum: 0, default: 0}}
    team: {name: team, in: query, description: Selects one team., schema: *text}
    site: {name: site, in: query, description: Selects the incidents that affect this site., schema: *text}
    incident:
      name: id
      in: path
      required: true
      description: The ID of the incident. Unless you use a link key, you can shorten it to a unique prefix.
      schema: {type: string, pattern: "^[0-9a-f]{6,24}$"}
    digest: {name: id, in: path, required: true, description: The ID of the digest., schema: {type: string, pattern: "^[0-9a-f]{16}$"}}
    file: {name: file, in: path, required: true, description: The name of the file., schema: *text, example: app.js}
  requestBodies:
    Comment:
      content: {application/json: {schema: {type: object, properties: {comment: *text}}}}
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
            properties: {duration: *text, until: *time, comment: *text}
          example: {duration: 2h, comment: Waiting for the rebuild}
    BulkAction:
      required: true
      content:
        application/json:
          schema:
            type: object
            description: Set at least one of `matchers`, `team` and `site`.
            required: [act]
            properties:
              act: {type: string, enum: [ack, snooze, unack, resolve, note, escalate, responders, reassign]}
              matchers: {<<: *texts, description: Selects the incidents in which a firing alert matches all of these matchers.}
              team: *text
              site: *text
              only: {<<: *texts, description: Full incident IDs that further restrict the selection.}
              most: {type: integer, minimum: 1, maximum: 500, default: 100, description: The maximum number of incidents to change.}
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
    Error: {description: The request is invalid or the object does not exist. The body gives the reason., content: *any_error}
    V2Error:
      description: The request is invalid or the object does not exist. The body gives the reason in Alertmanager's format.
      content:
        application/json:
          schema: {anyOf: [*text, {type: object, required: [code, message], properties: {code: *integer, message: *text}}]}
        text/plain: {schema: *text}
    Conflict: {description: The action is not possible in the current state., content: *any_error}
    Unauthenticated:
      description: The credentials are missing, wrong or expired.
      headers: {WWW-Authenticate: {description: "Omitted for `X-Requested-With: tocsin` if the node has sessions.", schema: *text}}
      content: *any_error
    Forbidden: {description: The client lacks a permission or a browser sent the request from another origin., content: *any_error}
    TooManyRequests:
      description: The client has sent too many wrong credentials or has reached a limit of this endpoint.
      headers: {Retry-After: {description: The number of seconds to wait., schema: *integer}}
      content: *any_error
    Unavailable:
      description: The node is starting, overloaded or unable to save the change. Retry the request.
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
                  properties: {id: *text, status: *integer, answer: {type: object, description: The response body of the action.}}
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
              you: *text
              by_link: *boolean
              denied: {type: object, description: At a global node. Has the key `ack` if the user may not acknowledge., additionalProperties: *text}
    DigestResult:
      description: The number of incidents with each outcome. The status is 202 if an acknowledgement is unconfirmed.
      content:
        application/json:
          schema:
            type: object
            required: [v, effective, acknowledged]
            properties: {v: *v, effective: *boolean, acknowledged: *integer, already_acknowledged: *integer, resolved: *integer, missing: *integer,
                         skipped: *integer, skipped_because: *text}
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
        url: {type: string, description: The node at which to retry the request.}
    ActionResult:
      type: object
      required: [v]
      properties:
        v: *v
        effective: *boolean
        node: {type: string, description: The paging node that has not confirmed the action.}
        url: *text
        unreachable_node: *text
        paging: {type: string, description: The users and receivers that the request pages first.}
        cut_off: {<<: *texts, description: The sites that have not received the action.}
    CurrentUser:
      type: object
      required: [v, user, by, logout_url]
      properties:
        v: *v
        user: {type: string, description: Empty for an anonymous request. An API token acts as `token:NAME`.}
        by: {type: string, description: How the user was authenticated.}
        logout_url: {type: string, description: The logout URL of the reverse proxy.}
        expires_at: *time
        purpose: {type: string, description: The only purpose of the API token.}
        roles:
          type: array
          description: Present if the configuration has an `access` section. Roles on an edge have no team.
          items: {type: object, required: [role], properties: {team: *text, role: {type: string, enum: [viewer, responder, admin]}}}
    Heartbeat:
      type: object
      required: [name, state]
      properties:
        name: *text
        state: {type: string, enum: [ok, missing, waiting, failed]}
        every: *text
        last: *time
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
        acknowledged: *integer
        resolved: *integer
        unacknowledged: {type: integer, description: The open incidents that are not suppressed and need an acknowledgement.}
        suppressed: {type: integer, description: The open incidents that are suppressed.}
    Incident:
      type: object
      required: [id, state, title, severity, team, affected_sites, opened_at]
      properties:
        id: *text
        state: {type: string, enum: [triggered, acknowledged, resolved]}
        title: *text
        detail: {type: string, description: The label values that distinguish the incident from others with the same title.}
        summary: {type: string, description: The first 300 bytes of an alert's summary or description. A global node returns it only in lists.}
        severity: {type: string, enum: [none, info, warning, error, critical]}
        team: {type: string, description: The team that owns the incident.}
        generation: {type: integer, description: The number of this occurrence.}
        affected_sites: *texts
        opened_at: *time
        acked_by: *text
        snoozed_until: *time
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
              at: *time
              fallback: *boolean
              last_responder: *boolean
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
      properties: {at: *time, what: {type: string, description: The type of the entry.}, node: *text, who: *text, text: *text, id: *text}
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
                    team: *text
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
            peersExpected: *integer
            peersMissing: *integer
            globalNodes: {type: array, items: {type: object, properties: {name: *text, url: *text, answers: *boolean, error: *text}}}
        config: {type: object, properties: {original: {type: string, description: The active configuration without its secrets.}}}
        uptime: {<<: *time, description: The time when the node started.}
        versionInfo: {type: object, description: The compatible version of Alertmanager., additionalProperties: *text}
