# The OpenAPI document of a global node, which is merged with shared.yml.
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
  - &error_body {$ref: "#/components/schemas/Error"}
  - &action_responses
    <<: *rejections
    200: {$ref: "#/components/responses/Effective"}
    202: {$ref: "#/components/responses/Unconfirmed"}
    400: *error
    404: *error
    409: *conflict
    421: {description: Another node pages for the incident and clustering is disabled., content: {application/json: {schema: *error_body}}}
  - &action {tags: [Incidents], x-permission: respond, parameters: *incident_id, requestBody: *comment, responses: *action_responses}
  - &raise_urgency {type: string, enum: [high], description: Raises the urgency of the incident permanently.}
  - &login_or_link [{password: []}, {bearer: []}, {session: []}, {linkKey: []}]
  - &public {x-permission: public, security: []}
  - &done {$ref: "#/components/responses/Done"}
  - &name {name: name, in: path, required: true, schema: *text}
  - &schedule_name [{<<: *name, description: The name of the schedule.}]
  - &monitor_name [{<<: *name, description: The name of the heartbeat monitor.}]
  - &local_time
    type: string
    description: An RFC 3339 time. A time without an offset is in the schedule's time zone, and `09:00` means the next 09:00.
  - &globals {type: array, description: All configured global nodes., items: {type: object, properties: {name: *text, url: *text}}}
  - &setting_key {kind: {type: string, enum: [user, schedule, team]}, name: *text, setting: *text}
  - &setting_fields
    <<: *setting_key
    version: {<<: *text, description: Changes with each edit and reset of the setting.}
    file: {<<: *text, description: The file that defines the object.}
    delegated: {<<: *boolean, description: The file is this team's own team file.}
    inherited_from: {<<: *text, description: The ancestor whose edited escalation this team uses.}
    value: {description: The value with the structure that the files use.}
    hidden: {<<: *boolean, description: The value is a contact and is omitted.}
    edit:
      type: object
      description: Present if the setting is edited.
      properties:
        author: *text
        edited_at: *time
        state: {type: string, enum: [active, partial, unusable, dormant]}
        file_changed: {<<: *boolean, description: The edit overrides a later change in the files.}
        warning: *text
  - &setting_path
    - {name: kind, in: path, required: true, description: The kind of object., schema: {type: string, enum: [user, schedule, team]}}
    - {<<: *name, description: The name of the object.}
    - name: setting
      in: path
      required: true
      description: A user has `full_name`, `time_zone`, `notify` and `contacts.KEY`. A schedule has `layers`, and a team has `escalation`.
      schema: *text
  - &changed_setting {application/json: {schema: {type: object, properties: {<<: *setting_fields, missing_nodes: *texts}}}}
  - &edit_responses
    <<: *rejections
    200: {description: All global nodes have stored the change., content: *changed_setting}
    202: {description: "The change applies, but the nodes in `missing_nodes` have not stored it yet.", content: *changed_setting}
    400: *error
    404: *error
    409: *conflict
  - &not_everywhere {description: "The change applies, but not yet at the nodes in `missing_nodes`."}
  - &locks
    type: array
    items:
      type: object
      required: [id, user, author, locked_at, offboarding]
      properties: {id: *text, user: *text, author: *text, locked_at: *time, offboarding: *boolean, reason: *text, substitute: *text}
  - &lock_state {name: *text, locked: *boolean, offboarded: *boolean, locks: *locks}
  - &onboarding
    type: object
    description: Present if the caller can confirm this person.
    properties: {contact_key: *text, contact: *text, rotations: *texts, needs_code: *boolean}
  - &password_link {type: object, description: A link that sets a password once., properties: {url: *text, expires_at: *time}}
  - &on_call_fields
    users: {<<: *texts, description: Everyone who is on call.}
    user: {type: string, description: The first entry of `users` or an empty string.}
    planned: {type: string, description: The user who would be on call without the override.}
    replaced: {<<: *texts, description: The users who are replaced by an override.}
    intended_gap: {<<: *boolean, description: True if no one is on call and the schedule declares the gap as intended.}
    until: {<<: *time, description: The next handoff. Absent if there is none within 60 days.}
    warning: {type: string, description: A problem with one of the user's contact methods.}
  - &timeline_shift
    type: object
    required: [from, users]
    properties: {<<: *on_call_fields, from: *time,
      open_start: {<<: *boolean, description: True if the shift may start earlier than shown.},
      open_end: {<<: *boolean, description: True if the shift may end later than shown.}}
  - &timeline_row {shifts: {type: array, items: *timeline_shift},
      truncated: {<<: *boolean, description: True if there are too many shifts for one response. Request a shorter period.}}
  - &schedule_fields
    <<: [*on_call_fields, *timeline_row]
    name: *text
    time_zone: *text
    teams: {<<: *texts, description: Up to 10 of the teams that use the schedule.}
    teams_total: *integer
    members: {<<: *texts, description: Up to 100 of the users in the schedule's layers.}
    next: *timeline_shift
  - &timeline {name: timeline, in: query, description: Adds the fields for drawing a timeline., schema: *boolean}
  - &override_fields {id: *text, user: *text, from: *time, until: *time, instead_of: *text, swap: *boolean}
  - &absence {type: object, required: [user, from, until], properties: {user: *text, from: *time, until: *time}}
  - &group_member {schedule: *text, user: *text, instead_of: *text, from: *time, until: *time}
  - &override_group
    required: true
    content:
      application/json:
        schema:
          type: object
          properties:
            absence:
              <<: *absence
              properties: {user: *text, from: *time, until: *time, comment: {type: string, maxLength: 256}}
              description: If set, every override must replace the absent user. An absence is saved even without overrides.
            overrides:
              type: array
              maxItems: 50
              items:
                type: object
                required: [schedule, user]
                properties: {<<: *group_member, from: *local_time, until: *local_time, for: *text, swap: *boolean, comment: *text}
        example: {overrides: [{schedule: storage, user: bob, for: 8h}]}
  - &test_results
    description: The result of each contact method.
    content:
      application/json:
        schema:
          type: object
          required: [v, user, node, results]
          properties:
            v: *v
            user: *text
            node: *text
            sending: {type: boolean, description: True while a receiver has not responded.}
            results:
              type: array
              items:
                type: object
                properties:
                  receiver: *text
                  integration: *text
                  accepted: *boolean
                  error: *text
                  accepted_after_ms: *integer
                  confirmed_after_ms: *integer
  - &calendar_url
    description: The secret URL of the calendar.
    content: {application/json: {schema: {type: object, required: [v, url], properties: {v: *v, url: *text}}}}
  - &redirect {description: A redirect., headers: {Location: {required: true, schema: *text}}}
  - &created_incident
    application/json:
      schema:
        allOf:
          - $ref: "#/components/schemas/Incident"
          - {type: object, required: [v, created, replicated], properties: {v: *v, created: *boolean, replicated: *boolean, paging: *text}}
  - &webhook_result {application/json: {schema: {type: object, properties: {v: *v, result: *text}}}}
  - &inhibitions {type: array, items: {type: object, properties: {id: *text, team: *text, rule: *text, title: *text}}}

info:
  title: tocsin global API
  description: >-
    Every global node serves this API on port 9193. Use it to manage incidents, schedules and global silences. To send alerts, use the [edge
    API](edge-api.md). For example, `curl -u alice 'https://g1.example.org:9193/api/v1/incidents?state=open'` lists the open incidents. To
    generate a client, download `/api/tocsin/v1/openapi.json`.

    Besides the methods below, clients can authenticate with a user certificate or through a reverse proxy. The permission of an endpoint
    applies if `global.yml` has an `access` section. A role for a team also applies to the teams below it.

    Bodies are JSON, and successful responses under `/api/v1` contain `"v":1`. Times are in RFC 3339 format and in UTC, except that shifts
    and overrides use the time zone of their schedule. Ignore unknown fields in responses, because future releases may add new ones. The
    node rejects a misspelled field if the request would otherwise do more than you intended, such as `dryRun` for `dry_run`. Each node
    responds with its own copy of the data, so two nodes can differ briefly.
paths:
  /api/v1/incidents:
    get:
      operationId: listIncidents
      tags: [Incidents]
      summary: List incidents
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
        - {name: since, in: query, description: Omits the incidents that were resolved before this time., schema: *time}
        - {name: subteams, in: query, description: Extends `team` to its subteams., schema: *boolean}
        - name: mine
          in: query
          description: Selects the incidents that paged you, that you acknowledged, or that have you as assignee or responder.
          schema: *boolean
        - {name: fold, in: query, description: Omits inhibited and attached incidents whose source or cause is listed., schema: *boolean}
        - name: with_causes
          in: query
          description: >-
            With `fold`, also lists the open causes of the selected incidents, even if they don't match the filters. They are included in
            `matching`, but not in `counts`.
          schema: *boolean
        - {name: folded_under, in: query, description: Selects the incidents that `fold` omits for this source., schema: *text}
        - {name: permissions, in: query, description: Adds `denied`. The default and maximum limit is then 100., schema: *boolean}
        - {name: limit, in: query, description: The maximum number of incidents., schema: {type: integer, minimum: 1, maximum: 10000, default: 500}}
      responses:
        <<: *rejections
        200:
          description: The incidents, by default from newest to oldest.
          content:
            application/json:
              schema:
                type: object
                required: [v, incidents, matching, node, globals]
                properties:
                  v: *v
                  incidents: {type: array, items: {$ref: "#/components/schemas/Incident"}}
                  matching: {type: integer, description: The number of matching incidents including any beyond the limit.}
                  folded: {type: integer, description: The number of matching incidents that `fold` omits.}
                  folded_attached: {type: integer, description: The number of attached incidents among them.}
                  counts: {$ref: "#/components/schemas/IncidentCounts"}
                  denied: {type: object, description: Has the key `create` if the user may not create incidents., additionalProperties: *text}
                  node: *text
                  globals: *globals
        304: *not_modified
        400: *error
    post:
      operationId: createIncident
      tags: [Incidents]
      summary: Create a manual incident
      description: >-
        The status is 409 if no one is on call for the schedule, and 429 if too many manual incidents are open. After status 503, pages may
        still be sent, so repeat the request with the same `idempotency_key` at another node.
      x-permission: respond
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              description: Set exactly one of `team`, `schedule` and `user`.
              required: [title]
              additionalProperties: false
              properties:
                title: {type: string, minLength: 1}
                team: *text
                schedule: *text
                user: *text
                description: *text
                severity: {type: string, enum: [critical, error, warning, info], default: critical}
                labels: *labels
                idempotency_key:
                  type: string
                  description: >-
                    If the same user repeats the request with the same key and fields, every node returns the existing incident with
                    `created` set to false, even if the incident is resolved.
                as_cause:
                  <<: *boolean
                  description: The Attach dialog sets this. The incident is then acknowledged by its creator, and pages no one.
            example: {title: Checkout is down, team: storage, idempotency_key: ticket-4711}
      responses:
        <<: *rejections
        200: {description: The incident is saved and replicated., content: *created_incident}
        202: {description: The incident is saved but no other node has confirmed it., content: *created_incident}
        400: *error
        409: *conflict
  /api/v1/incidents/{id}:
    get:
      operationId: getIncident
      tags: [Incidents]
      summary: Get an incident with its alerts, pages and timeline
      x-permission: view
      security: *login_or_link
      parameters: *incident_id
      responses:
        <<: *rejections
        200:
          description: The incident.
          content:
            application/json: {schema: {allOf: [{$ref: "#/components/schemas/Incident"}, {$ref: "#/components/schemas/IncidentDetails"}]}}
        304: *not_modified
        404: *error
  /api/v1/incidents/{id}/ack:
    post:
      <<: *action
      operationId: acknowledgeIncident
      summary: Acknowledge an incident
      description: >-
        Send the request to any global node. The status is 202 if the acknowledgement is not confirmed within 3 seconds. You can safely
        retry the request.
      security: *login_or_link
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                comment: *text
                force: {type: boolean, description: Required if the page of the link is outdated.}
                viewed: {type: string, description: "With a link key, the `viewed` value of the displayed incident. The answer also covers those alerts."}
                skip_suppressed: {type: boolean, description: Makes a global node respond with status 409 if the incident is suppressed.}
  /api/v1/incidents/{id}/snooze:
    post:
      <<: *action
      operationId: snoozeIncident
      summary: Acknowledge an incident for a limited time
      security: *login_or_link
      requestBody: {$ref: "#/components/requestBodies/Snooze"}
  /api/v1/incidents/{id}/unack:
    post:
      <<: *action
      operationId: unacknowledgeIncident
      summary: Remove all acknowledgements
      description: The status is 409 if the incident is not acknowledged, and 503 if the node cannot reach the paging node.
  /api/v1/incidents/{id}/takeback:
    post:
      <<: *action
      operationId: takeBackIncident
      summary: Take an incident back from its cause
      description: Acknowledges the incident and ends its attachment. The status is 409 if the incident is resolved or not attached.
  /api/v1/incidents/{id}/note:
    post:
      <<: *action
      operationId: addNote
      summary: Add a note to the timeline
      description: You can also add a note to a resolved incident. The node ignores a duplicate within 30 seconds.
      security: *login_or_link
      requestBody: {$ref: "#/components/requestBodies/Note"}
  /api/v1/incidents/{id}/related:
    get:
      tags: [Incidents]
      x-permission: view
      operationId: listRelatedIncidents
      summary: List related and attached incidents
      description: >-
        Lists up to 500 open incidents. These are the incident itself, the incidents with a firing alert that began at the same site
        within 5 minutes of one of its alerts, its attached incidents, their causes, and the causes of other attached alerts at its sites.
      parameters: *incident_id
      responses:
        <<: *rejections
        200:
          description: The incidents.
          content:
            application/json:
              schema:
                type: object
                required: [v, incidents, matching]
                properties:
                  v: *v
                  matching: {<<: *integer, description: The number of incidents without the limit.}
                  incidents:
                    type: array
                    items:
                      allOf:
                        - {$ref: "#/components/schemas/Incident"}
                        - type: object
                          properties:
                            comment: {<<: *text, description: The newest note or comment.}
                            comment_by: *text
                            viewed: {<<: *text, description: Identifies the current alerts in a request to attach the incident.}
                            not_a_cause: {<<: *text, description: Why the incident cannot be a cause.}
                            not_attachable: {<<: *text, description: Why the incident cannot be attached.}
                            preselected: {<<: *boolean, description: "True if the incident has unanswered alerts, and all of them are related."}
                            is_cause: {<<: *boolean, description: True if open incidents are attached to this one.}
        304: *not_modified
        404: *error
  /api/v1/incidents/{id}/attach:
    post:
      <<: *action
      operationId: attachIncidents
      summary: Attach incidents to their cause
      description: >-
        Snoozes the listed incidents, sends an update, and acknowledges the cause in the path unless it is already acknowledged. A listed
        `TocsinOutageAcrossTeams` is only acknowledged. The status is 409 if the incident cannot be a cause, or if all listed incidents
        are skipped.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [incidents]
              properties:
                incidents: {<<: *texts, minItems: 1, maxItems: 500, description: The IDs of the incidents to attach.}
                duration: {<<: *text, description: "The duration of the snooze. The default is `4h`, and the maximum is `7d`."}
                until: {<<: *time, description: "The end of the snooze, instead of `duration`."}
                comment: {<<: *text, description: Text to add to the update.}
                viewed:
                  type: object
                  additionalProperties: *text
                  description: The `viewed` value of each related incident by its ID. Alerts that have joined since then still page.
            example: {incidents: [77d2e01c, 9be04a31], comment: Switch 3 is down}
      responses:
        <<: *rejections
        200:
          description: The incidents are attached.
          content: &attach_result
            application/json:
              schema:
                type: object
                required: [v, effective, attached, skipped]
                properties:
                  v: *v
                  effective: *boolean
                  attached: {<<: *integer, description: The number of incidents that were attached.}
                  unanswered_alerts: {<<: *integer, description: The number of their alerts that still page.}
                  skipped: {type: array, items: {type: object, properties: {id: *text, title: *text, reason: *text}}}
        202: {description: The change is stored but has not reached all nodes yet., content: *attach_result}
        400: *error
        404: *error
        409: *conflict
  /api/v1/incidents/{id}/update:
    post:
      <<: *action
      operationId: sendUpdate
      summary: Send an update to the people who were paged
      description: >-
        Adds a note, and sends it to each person and channel that was paged for the incident or for those attached to it, and to the
        people who are on call for their teams. After an update, the next one waits for a minute. The node ignores a duplicate within 30 seconds.
      requestBody: {$ref: "#/components/requestBodies/Note"}
  /api/v1/incidents/{id}/escalate:
    post:
      <<: *action
      operationId: escalateIncident
      summary: Run the next escalation step immediately
      description: Removes the acknowledgements. The status is 409 if no one would be paged. The node ignores a duplicate within 10 seconds.
      security: *login_or_link
      requestBody: {content: {application/json: {schema: {type: object, properties: {comment: *text, urgency: *raise_urgency}}}}}
  /api/v1/incidents/{id}/responders:
    post:
      <<: *action
      operationId: addResponder
      summary: Page an additional user, schedule or team
      description: >-
        Set one of `user`, `schedule` and `team`. The status is 409 if no one would be paged. The node ignores a duplicate within 30
        seconds.
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, properties: {user: *text, schedule: *text, team: *text, comment: *text, urgency: *raise_urgency}}
            example: {user: bob}
  /api/v1/incidents/{id}/reassign:
    post:
      <<: *action
      operationId: reassignIncident
      summary: Reassign an incident to a team or a user
      description: Set either `user` or `team`. The action removes the acknowledgements. The node ignores a duplicate within 10 seconds.
      x-permission: own_team
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, properties: {user: *text, team: *text, comment: *text, urgency: *raise_urgency}}, example: {team: network}}}
  /api/v1/incidents/{id}/resolve:
    post:
      <<: *action
      operationId: resolveIncident
      summary: Resolve an incident manually
      description: A manual incident needs only the permission `respond`. The status is 503 if the node cannot reach the paging node.
      x-permission: own_team
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                comment: *text
                force: {type: boolean, description: Required if an alert is still firing.}
                skip_suppressed: {type: boolean, description: Makes a global node respond with status 409 if the incident is suppressed.}
  /api/v1/incidents/acts:
    post:
      operationId: applyBulkAction
      tags: [Incidents]
      summary: Apply one action to all matching incidents
      description: The node checks the permission of the action separately for each incident.
      x-permission: view
      requestBody: {$ref: "#/components/requestBodies/BulkAction"}
      responses: {<<: *rejections, 200: *bulk_result, 202: *bulk_result, 400: *error, 409: *bulk_result}
  /api/v1/targets:
    get:
      operationId: listTargets
      tags: [Incidents]
      summary: List the names of all users, schedules and teams
      x-permission: view
      responses:
        <<: *rejections
        200:
          description: The names that an incident can be reassigned to, or that can be added as responders.
          content:
            application/json:
              schema:
                type: object
                required: [v, users, schedules, teams]
                properties: {v: *v, users: *texts, schedules: *texts, teams: *texts}
  /api/v1/digests/{id}:
    get:
      operationId: getDigest
      tags: [Incidents]
      summary: List the incidents of a digest
      x-permission: view
      security: *login_or_link
      parameters: *digest_id
      responses: {<<: *rejections, 200: {$ref: "#/components/responses/Digest"}, 404: *error}
  /api/v1/digests/{id}/ack:
    post:
      <<: *action
      operationId: acknowledgeDigest
      summary: Acknowledge the incidents of a digest
      description: The status is also 202 if `missing` is not 0. You can safely retry the request.
      security: *login_or_link
      parameters: *digest_id
      responses: {<<: *rejections, 200: *digest_result, 202: *digest_result, 400: *error, 404: *error}
  /api/v1/test-page:
    post:
      operationId: sendTestPage
      tags: [Incidents]
      summary: Send yourself a test page through each contact method
      description: >-
        The node responds within 20 seconds. The status is 200 even if a contact method failed, so check `accepted`. The status is 404 if
        your login is not a user, and 429 if you requested a test from this node in the last minute.
      x-permission: view
      responses: {<<: *rejections, 200: *test_results, 404: *error}
    get:
      operationId: getTestPage
      tags: [Incidents]
      summary: Get the results of your latest test
      x-permission: view
      responses: {<<: *rejections, 200: *test_results}
  /api/v1/test-page/confirm:
    post:
      operationId: confirmTestPage
      tags: [Incidents]
      summary: Confirm a test page with its code
      description: Send the code to the node that sent the page, within 15 minutes.
      x-permission: view
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [code], properties: {code: *text}}, example: {code: "4821"}}}
      responses: {<<: *rejections, 200: *test_results, 400: *error, 404: *error}
  /api/v1/tests/{id}:
    get: &test_link
      operationId: getTestLink
      tags: [Incidents]
      summary: Check whether one of your test pages is confirmed
      x-permission: view
      security: *login_or_link
      parameters:
        - {name: id, in: path, required: true, description: "`test` and the page's code, such as `test4821`.", schema: *text}
      responses:
        <<: *rejections
        200:
          description: The state of the test page.
          content:
            application/json:
              schema: {type: object, required: [v, you, confirmed], properties: {v: *v, you: *text, confirmed: *boolean}}
        404: *error
  /api/v1/tests/{id}/ack:
    post:
      <<: *test_link
      operationId: confirmTestLink
      summary: Confirm one of your test pages at any node
  /api/v1/simulate:
    post:
      operationId: simulate
      tags: [Incidents]
      summary: Show who would be paged for an alert
      description: The node sends no page. The status is 422 if too many overrides or silences apply to the alert.
      x-permission: view
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [labels], properties: {labels: *labels,
              site: {<<: *text, description: "The default is the `site` label, or else `unknown`."},
              at: {<<: *time, description: The default is the current time.}}}
            example: {labels: {alertname: DiskFull, team: storage}, site: fra1}
      responses:
        <<: *rejections
        200: {description: The result of the simulation., content: {application/json: {schema: {$ref: "#/components/schemas/Simulation"}}}}
        400: *error
        422: *error
  /api/v1/heartbeats:
    get:
      operationId: listHeartbeats
      tags: [Heartbeat monitors]
      summary: List heartbeat monitors
      x-permission: view
      responses: {<<: *rejections, 200: {$ref: "#/components/responses/Heartbeats"}}
  /api/v1/heartbeats/{name}:
    post: &heartbeat
      operationId: recordHeartbeat
      tags: [Heartbeat monitors]
      summary: Record a successful run of a job
      description: Send the request to any global node. Status 200 means that the report is saved on disk.
      x-permission: heartbeat
      parameters: *monitor_name
      responses: {<<: *rejections, 200: *done, 404: *error}
  /api/v1/heartbeats/{name}/fail:
    post:
      <<: *heartbeat
      operationId: recordFailure
      summary: Record a failure of a job
      requestBody: {description: A message that is truncated to 200 bytes., content: {text/plain: {schema: *text}}}
  /api/v1/oncall:
    get:
      operationId: listOnCall
      tags: [Schedules]
      summary: List the on-call engineers
      description: Inherited roles are listed only if you set `team`.
      x-permission: view
      parameters:
        - $ref: "#/components/parameters/team"
        - {name: at, in: query, description: The time to look up. The default is the current time., schema: *time}
      responses:
        <<: *rejections
        200:
          description: One entry for each role of each team.
          content:
            application/json:
              schema:
                type: object
                required: [v, at, oncall]
                properties:
                  v: *v
                  at: *time
                  oncall:
                    type: array
                    items:
                      type: object
                      required: [team, role]
                      properties: {<<: *on_call_fields, team: *text,
                        role: {<<: *text,
                        description: "The role, or a value such as `step 2` if a step names a user or a schedule directly."},
                        schedule: *text, receiver: *text}
        400: *error
        404: *error
  /api/v1/schedules:
    get:
      operationId: listSchedules
      tags: [Schedules]
      summary: List schedules
      description: With `timeline=true`, the response has at most 25 schedules.
      x-permission: view
      parameters:
        - *timeline
        - {name: from, in: query, description: The start of the timelines., schema: *text}
        - {name: until, in: query, description: The end of the timelines., schema: *text}
        - {name: search, in: query, description: Text that the name must contain., schema: *text}
        - {name: offset, in: query, description: The number of schedules to skip., schema: {type: integer, minimum: 0}}
      responses:
        <<: *rejections
        200:
          description: The schedules with their current shifts.
          content:
            application/json:
              schema:
                type: object
                required: [v, schedules]
                properties:
                  v: *v
                  schedules:
                    type: array
                    items: {type: object, required: [name, time_zone], properties: *schedule_fields}
                  total: *integer
        304: *not_modified
        400: *error
  /api/v1/schedules/{name}:
    parameters: *schedule_name
    get:
      operationId: getSchedule
      tags: [Schedules]
      summary: Get the shifts and overrides of a schedule
      description: The default period is two weeks, and the maximum is 366 days.
      x-permission: view
      parameters: [{name: from, in: query, schema: *local_time}, {name: until, in: query, schema: *local_time}, *timeline]
      responses:
        <<: *rejections
        200:
          description: The schedule.
          content:
            application/json:
              schema:
                type: object
                required: [v, name, time_zone, shifts, overrides]
                properties:
                  <<: *schedule_fields
                  v: *v
                  layers:
                    type: array
                    items:
                      type: object
                      properties:
                        <<: *timeline_row
                        replaced_by_next: {<<: *boolean, description: The next layer is a later version of this one.}
                  editable: {<<: *boolean, description: Editing is on for schedules.}
                  pending_changes: {<<: *texts, description: Descriptions of the changes to the rotation that are scheduled for later.}
                  denied: {type: object, properties: {override: *text}}
                  overrides:
                    type: array
                    items:
                      type: object
                      required: [id, user]
                      properties:
                        <<: *override_fields
                        by: *text
                        comment: *text
                        cancelled: *boolean
                        removed_users: {<<: *texts, description: Users who are no longer configured. The override then has no effect.}
                        group: *text
                        away: *boolean
                  absences:
                    type: array
                    description: The current and future absences of the schedule's users.
                    items:
                      type: object
                      properties:
                        id: *text
                        user: *text
                        from: *time
                        until: *time
                        on_call:
                          type: array
                          description: The remaining periods of the absence in which the user is on call in this schedule.
                          items: {type: object, properties: {from: *time, until: *time}}
                  absences_truncated: {<<: *boolean, description: True if there are too many absences or shifts for one response.}
        304: *not_modified
        400: *error
        404: *error
  /api/v1/schedules/{name}/overrides:
    post:
      operationId: createOverride
      tags: [Schedules]
      summary: Create an override
      description: >-
        The users on the schedule can also create overrides. Repeating a request does not create a second override. The status is 400 if the
        override would have no effect or ends more than a year from now, and 409 if there are too many overrides.
      x-permission: own_team
      parameters: *schedule_name
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              description: Set exactly one of `until` and `for`.
              required: [user]
              properties:
                user: {type: string, description: The user who will be on call.}
                from: *local_time
                until: *local_time
                for: {type: string, description: The duration.}
                instead_of: {type: string, description: Replaces only this user.}
                swap: {type: boolean, description: Exchanges the shifts of `user` and `instead_of`.}
                comment: {type: string, maxLength: 256}
            example: {user: bob, for: 8h, comment: Covering for alice}
      responses:
        <<: *rejections
        200:
          description: The override is saved.
          content:
            application/json:
              schema: {type: object, required: [v, id], properties: {<<: *override_fields, v: *v, schedule: *text, warning: *text}}
        400: *error
        404: *error
        409: *conflict
  /api/v1/overrides:
    get:
      operationId: listOverrideGroups
      tags: [Schedules]
      summary: List a user's absences, or get one group of overrides
      x-permission: view
      parameters:
        - {name: user, in: query, description: The default is the current user., schema: *text}
        - {name: group, in: query, description: Returns only this group., schema: *text}
        - {name: absences, in: query, description: Adds the current and future absences of all users., schema: *boolean}
      responses:
        <<: *rejections
        200:
          description: The groups, with their overrides that have not ended.
          content:
            application/json:
              schema:
                type: object
                required: [v, groups]
                properties:
                  v: *v
                  absences: {type: array, items: {type: object, properties: {id: *text, user: *text, from: *time, until: *time}}}
                  groups:
                    type: array
                    items:
                      type: object
                      properties:
                        id: *text
                        by: *text
                        comment: *text
                        denied: *text
                        absence: *absence
                        overrides:
                          type: array
                          items:
                            type: object
                            properties:
                              <<: *group_member
                              user_removed: {type: boolean, description: The override has no effect because its user was removed.}
    post:
      operationId: createOverrideGroup
      tags: [Schedules]
      summary: Create an absence, or several overrides together
      description: If any override is rejected, nothing is saved. If the same absence is already booked, the overrides are added to it.
      x-permission: own_team
      requestBody: *override_group
      responses:
        <<: *rejections
        200:
          description: All of the overrides are saved.
          content: {application/json: {schema: {type: object, required: [v, id], properties: {v: *v, id: *text}}}}
        400: *error
        409: *conflict
  /api/v1/overrides/preview:
    post:
      operationId: previewOverrides
      tags: [Schedules]
      summary: Get the warnings about overrides without saving them
      x-permission: own_team
      requestBody: *override_group
      responses:
        <<: *rejections
        200:
          description: The warnings.
          content: {application/json: {schema: {type: object, required: [v, warnings], properties: {v: *v, warnings: *texts}}}}
        400: *error
  /api/v1/substitutes:
    get:
      operationId: suggestSubstitutes
      tags: [Schedules]
      summary: Suggest a substitute for each of a user's shifts in a period
      description: >-
        The response is a request body for `POST /api/v1/overrides`. Before you send it, remove the overrides whose `user` is empty.
      x-permission: view
      parameters:
        - {name: user, in: query, description: The default is the current user., schema: *text}
        - {name: from, in: query, description: The default is now., schema: *time}
        - {name: until, in: query, description: The default is two weeks after the start., schema: *time}
      responses:
        <<: *rejections
        200:
          description: The absence, and one suggested override for each shift.
          content:
            application/json:
              schema:
                type: object
                required: [v, absence, overrides]
                properties:
                  v: *v
                  absence: *absence
                  handoff: {<<: *time, description: "The end of the user's shift, if the absence ends less than a day before it."}
                  overrides: {type: array, items: {type: object, properties: {<<: *group_member, denied: *text, candidates: *texts}}}
        400: *error
        404: *error
        422: *error
  /api/v1/overrides/{id}:
    delete:
      operationId: cancelOverride
      tags: [Schedules]
      summary: Cancel an override and the rest of its group
      description: The status is 404 if the override is unknown, has ended or is already canceled.
      x-permission: own_team
      parameters: [{name: id, in: path, required: true, description: The ID of the override or absence., schema: *text}]
      responses: {<<: *rejections, 200: *done, 404: *error}
  /api/v1/shifts:
    get:
      operationId: listShifts
      tags: [Schedules]
      summary: List a user's shifts in all schedules
      x-permission: view
      parameters: [{name: user, in: query, description: The default is the current user., schema: *text}]
      responses:
        <<: *rejections
        200:
          description: The current shifts and up to 20 upcoming shifts.
          content:
            application/json:
              schema:
                type: object
                required: [v, user, shifts, roles, on_call]
                properties:
                  v: *v
                  user: *text
                  shifts: {type: array, items: {type: object, properties: {schedule: *text,
                    from: {<<: *time, description: "For a current shift, the time of the request."}, until: *time, current: *boolean}}}
                  complete_until: {<<: *time, description: The list contains every shift that starts before this time.}
                  roles:
                    type: array
                    items: {type: object, properties: {team: *text, role: *text}}
                    description: The roles and policy steps that name the user directly.
                  on_call: {<<: *boolean, description: Whether the user has a current shift or an entry in `roles`.}
        404: *error
  /api/v1/schedules/{name}/calendar:
    get:
      operationId: getScheduleCalendarUrl
      tags: [Schedules]
      summary: Get the calendar URL of a schedule
      x-permission: view
      parameters: *schedule_name
      responses: {<<: *rejections, 200: *calendar_url, 404: *error}
  /api/v1/users/{name}/calendar:
    get:
      operationId: getUserCalendarUrl
      tags: [Schedules]
      summary: Get the calendar URL of a user
      x-permission: own_user
      parameters: [{<<: *name, description: The name of the user.}]
      responses: {<<: *rejections, 200: *calendar_url, 404: *error}
  /calendar.ics:
    get:
      <<: *public
      operationId: getCalendar
      tags: [Schedules]
      summary: Get the calendar of a schedule or a user
      description: The calendar covers the next two to three months, with overrides applied. The status is 404 if the key is wrong.
      parameters:
        - {name: schedule, in: query, schema: *text}
        - {name: user, in: query, schema: *text}
        - {name: key, in: query, required: true, description: The key from the calendar URL., schema: *text}
      responses:
        <<: *rejections
        200: {description: The calendar in iCalendar format., content: {text/calendar: {schema: *text}}}
        304: *not_modified
        404: *error
  /api/v2/alerts:
    get:
      description: >-
        An alert appears once for each site that reports it, with a `site` label. Its receiver is the team that owns it. The field
        `silencedBy` lists only global silences, and `inhibitedBy` and `mutedBy` are always empty.
      parameters: [*filter]
  /api/v1/edits:
    get:
      operationId: listEdits
      tags: [Edits]
      summary: List the edits
      x-permission: view
      parameters:
        - {name: kind, in: query, description: Returns only edits of this kind of object., schema: *text}
        - {name: name, in: query, description: Returns only edits of objects with this name., schema: *text}
        - {name: author, in: query, description: Returns only the edits that this user saved., schema: *text}
        - {name: contacts, in: query, description: Includes the values of contacts. Requires the login of a root admin., schema: *boolean}
        - {name: export, in: query, description: Adds `recorded_settings` and `unconfirmed_people`., schema: *boolean}
      responses:
        <<: *rejections
        200:
          description: The edits, sorted by kind, name and setting.
          content:
            application/json:
              schema:
                type: object
                required: [synchronized, edits, overruled]
                properties:
                  synchronized: {<<: *boolean, description: False until a new or restored node has received the other nodes' edits.}
                  edits:
                    type: array
                    items:
                      type: object
                      properties:
                        <<: *setting_fields
                        effective_value: {description: Present if the value that applies differs from the saved value.}
                        redundant: {<<: *boolean, description: The node's files have the same value.}
                        needs_confirmation: {<<: *boolean, description: The user was absent for an hour. Save the value again to apply it.}
                        file_hash: {<<: *text, description: A hash of the file's value when the edit was saved.}
                        file_layers: {<<: *text, description: "For a schedule, that value as JSON, if it is known."}
                        value_hash: *text
                        creation: {<<: *text, description: Identifies the added person to whom the edit belongs.}
                  people:
                    type: array
                    description: The records of added people, memberships and locks. Passwords are never listed.
                    items: {type: object, properties: {key: *text, author: *text, wall_ms: *integer, value: {}}}
                  recorded_settings:
                    type: array
                    description: The settings of added people that have no edit, and the `members` of each team that differ from the files.
                    items: {type: object, properties: {<<: *setting_key, file: *text, delegated: *boolean, author: *text, value: {}}}
                  unconfirmed_people: {<<: *texts, description: The added people whom `recorded_settings` omits.}
                  overruled:
                    type: array
                    description: The edits that were replaced by a concurrent edit on another node.
                    items: {type: object, properties: {<<: *setting_key, author: *text, edited_at: *time, notified: *boolean}}
  /api/v1/edits/{kind}/{name}/{setting}:
    parameters: *setting_path
    get:
      operationId: getSetting
      tags: [Edits]
      summary: Get a setting's value and origin
      x-permission: view
      responses:
        <<: *rejections
        200:
          description: The setting. Only the user and the admins of the root team get the values of a contact, but not with a token.
          content:
            application/json:
              schema:
                type: object
                required: [kind, name, setting, version, denied]
                properties:
                  <<: *setting_fields
                  file_value: {description: The value in the files.}
                  denied: {type: object, description: Why the caller cannot change the setting., properties: {save: *text, reset: *text}}
        404: *error
    put:
      operationId: saveEdit
      tags: [Edits]
      summary: Edit a setting
      description: >-
        A user can be edited by that user or an admin of the root team, but not with a token. A schedule or a team requires an admin of
        the owning teams. The status is 409 if the version has changed.
      x-permission: view
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [value]
              properties:
                value: {description: The value with the structure that the files use. An escalation is a policy without a name.}
                version: {<<: *text, description: The version that the edit replaces. The default is any version.}
                effective: &effective
                  <<: *text
                  description: >-
                    When changed layers take effect: `now` (the default), `next-handoff`, or a time within 365 days. Each changed layer
                    starts at its first handoff from that time, and its previous version runs until then.
                origins: &origins
                  type: array
                  items: {}
                  description: >-
                    The previous position of each layer, counted from 0, or null for a new layer. By default, the layers correspond to
                    the stored layers or to the editable ones, and all count as new if their number differs from both.
                code: {<<: *text, description: The code from the test page to a new contact.}
                skip_confirmation: {<<: *boolean, description: Saves a contact without a code. Requires an admin of the root team.}
      responses: *edit_responses
    delete:
      operationId: resetEdit
      tags: [Edits]
      summary: Return a setting to its value in the files
      description: Requires the same role as editing the setting, and also works while editing is off.
      x-permission: view
      parameters: [{name: version, in: query, description: The version to reset. The default is any version., schema: *text}]
      responses: *edit_responses
  /api/v1/silences:
    get:
      operationId: listSilenceEffects
      tags: [Silences]
      summary: List silences and their effect on firing alerts
      x-permission: view
      parameters:
        - {name: local, in: query, description: Adds the silences that the sites share., schema: *boolean}
        - {name: site, in: query, description: Hides silences that cannot apply at this site., schema: *text}
        - {name: team, in: query, description: Hides silences that cannot apply to this team or those below it., schema: *text}
        - {name: severity, in: query, description: Hides silences that cannot apply to this severity., schema: *text}
      responses:
        <<: *rejections
        400: *error
        200:
          description: Active and pending silences, and silences that expired within the last day.
          content:
            application/json:
              schema:
                type: object
                required: [v, silences]
                properties:
                  v: *v
                  local_silences:
                    type: array
                    description: Up to 1,000 silences that were created at edges, and can be changed only there.
                    items:
                      type: object
                      properties:
                        id: *text
                        site: *text
                        state: {type: string, enum: [pending, active]}
                        matchers: *text
                        created_by: *text
                        comment: *text
                        starts_at: *time
                        ends_at: *time
                        edge_url: *text
                  local_omitted: {type: integer, description: The number of local silences that exceed a limit.}
                  silences:
                    type: array
                    items:
                      type: object
                      required: [id, state, matchers]
                      properties:
                        id: *text
                        state:
                          type: string
                          enum: [pending, active, ending, expired]
                          description: A silence that lasts longer than a day is `ending` during its last 24 hours.
                        matchers: *text
                        created_by: *text
                        comment: *text
                        starts_at: *time
                        ends_at: *time
                        every: {type: string, description: The interval of a recurring silence.}
                        time_zone: {type: string, description: The time zone in which a recurring silence repeats.}
                        alerts:
                          type: integer
                          description: >-
                            The number of firing alerts that the silence matches. It can be absent if there are thousands of silences.
                        at_edges: &at_edges {type: boolean, description: Whether the edges also apply the silence.}
                        teams: &covered_teams {<<: *texts, description: The teams that the silence covers. Absent if it covers all teams.}
                        granted_site: &granted_site {type: string, description: The site whose grant the silence was created with.}
                        denied:
                          type: object
                          description: >-
                            The error messages for `silence.save` and `silence.expire`, if the user may not edit this silence or a site grant
                            does not allow expiring it.
                          additionalProperties: *text
        304: *not_modified
  /api/v1/silences/preview:
    post:
      operationId: previewSilence
      tags: [Silences]
      summary: Preview a silence without creating it
      x-permission: own_team
      requestBody: {$ref: "#/components/requestBodies/Silence"}
      responses:
        <<: *rejections
        200:
          description: The effect that the silence would have.
          content:
            application/json:
              schema:
                type: object
                required: [v, alerts, incidents]
                properties:
                  v: *v
                  alerts: {type: integer, description: The number of firing alerts that the silence would suppress.}
                  of_other_teams: {type: integer, description: The number of matching alerts that belong to other teams.}
                  at_edges: *at_edges
                  teams: *covered_teams
                  granted_site: *granted_site
                  local:
                    type: object
                    description: The same counts for the sites' local alerts, if any match. They are silenced only if `at_edges` is true.
                    properties:
                      alerts: *integer
                      of_other_teams: *integer
                      incomplete: {type: boolean, description: Whether further local alerts may match.}
                  hint: {type: string, description: How the user's grant for a site could cover the alerts of other teams.}
                  warning: *text
                  incidents: {type: array, items: {type: object, properties: {id: *text, title: *text, team: *text}}}
                  next: {type: array, description: The next start times of a recurring silence., items: *time}
        400: &v2_error {$ref: "#/components/responses/V2Error"}
        404: *v2_error
        415: *v2_error
        422: *v2_error
  /api/v1/status:
    get:
      operationId: checkPaging
      tags: [Sites and teams]
      summary: Check that paging works in the whole deployment
      description: >-
        Runs the checks of `tocsinctl status` and responds within 3 seconds. From best to worst, the states are `ok`, `unknown`, `warning`
        and `critical`.
      x-permission: view
      parameters:
        - {name: max_age, in: query, description: Reuse a check that began less than this duration ago., schema: {type: string, example: 15s}}
        - {name: expect, in: query, description: "Edges that must be up, as a comma-separated list of SITE/EDGE.", schema: *text}
      responses:
        <<: *rejections
        200:
          description: The result, also if it is not healthy.
          content:
            application/json:
              schema:
                type: object
                required: [v, node, checked_at, state, summary, checks, problems, nodes, sites]
                properties:
                  v: *v
                  node: *text
                  checked_at: {type: string, format: date-time}
                  state: &check_state {type: string, enum: [ok, warning, critical, unknown]}
                  summary: *text
                  checks:
                    type: array
                    items: {type: object, properties: {name: *text, title: *text, state: *check_state, summary: *text}}
                  problems:
                    type: array
                    items: {type: object, properties: {check: *text, state: *check_state, problem: *text, action: *text}}
                  notes:
                    type: array
                    description: Advice that does not change the state.
                    items: {type: object, properties: {check: *text, note: *text, action: *text}}
                  nodes: &checked_nodes
                    type: array
                    items: {type: object, properties: {name: *text, state: {type: string, enum: [up, down, unknown]}, version: *text}}
                  sites:
                    type: array
                    items:
                      type: object
                      properties:
                        site: *text
                        group: *text
                        paging_node: *text
                        probe_ms: {type: integer}
                        edges: *checked_nodes
                        drill:
                          type: object
                          description: The latest standby drill, if any. The last confirmation may be for an earlier drill.
                          required: [sent_at, confirmed]
                          properties:
                            sent_at: {type: string, format: date-time}
                            confirmed: {type: boolean}
                            last_confirmed_at: {type: string, format: date-time}
                            last_confirmed_by: *text
                  receivers:
                    type: array
                    description: Up to 2,000 receivers. `site` is empty for the global tier. Nodes forget `last_delivered_at` when they restart.
                    items: {type: object, properties: {name: *text, site: *text, last_delivered_at: {type: string, format: date-time}}}
        400: *error
        429: *error
  /api/v1/sites:
    get:
      operationId: listSites
      tags: [Sites and teams]
      summary: List sites with their edges and paging duty
      x-permission: view
      parameters:
        - {name: local, in: query, description: "Adds `alerts`, `local`, `roster`, and each edge's `url` and `sharing`.", schema: *boolean}
        - {name: alerts, in: query, description: "If false, `alerts` is omitted, which is faster.", schema: *boolean}
      responses:
        <<: *rejections
        200:
          description: The sites that this node knows.
          content:
            application/json:
              schema:
                type: object
                required: [v, node, sites]
                properties:
                  v: *v
                  node: *text
                  globals: *globals
                  denied: {type: object, properties: {retire: {type: string, description: Why you may not retire a site.}}}
                  outages:
                    type: array
                    description: The open incidents that are the cause of attached incidents. The list can be a second behind.
                    items:
                      type: object
                      required: [id, title, team, opened_at, attached_incidents, sites]
                      properties:
                        id: *text
                        title: *text
                        team: *text
                        opened_at: *time
                        acked_by: {<<: *text, description: The responder.}
                        attached_incidents: *integer
                        sites: {<<: *texts, description: "The sites of the attached alerts, without those that were answered long before the outage."}
                        update: &latest_update
                          type: object
                          description: The latest update.
                          properties: {text: *text, by: *text, at: *time}
                  sites: {type: array, description: The sites that have edges., items: {$ref: "#/components/schemas/Site"}}
                  sites_without_edges:
                    type: array
                    description: The sites that only hubs report for. They are neither reachable nor unreachable.
                    items: {$ref: "#/components/schemas/SiteWithoutEdges"}
  /api/v1/sites/{site}:
    delete:
      operationId: retireSite
      tags: [Sites and teams]
      summary: Remove a site that has been shut down from this node
      description: Resolves the site's alerts. Send the request to every global node. The status is 409 if the site is still connected.
      x-permission: admin
      parameters: [{name: site, in: path, required: true, description: The name of the site., schema: *text}]
      responses: {<<: *rejections, 200: *done, 404: *error, 409: *conflict}
  /api/v1/edges/{site}/{edge}:
    delete:
      operationId: retireEdge
      tags: [Sites and teams]
      summary: Remove an edge that has been shut down from this node
      description: >-
        Send the request to every global node. The status is 409 if the edge was in contact within `silent_after` or is the site's only
        edge.
      x-permission: admin
      parameters:
      - {name: site, in: path, required: true, description: The name of the site., schema: *text}
      - {name: edge, in: path, required: true, description: The name of the edge., schema: *text}
      responses: {<<: *rejections, 200: *done, 404: *error, 409: *conflict}
  /api/v1/teams:
    get:
      operationId: listTeams
      tags: [Sites and teams]
      summary: List teams
      x-permission: view
      responses:
        <<: *rejections
        200:
          description: All teams.
          content:
            application/json:
              schema:
                type: object
                required: [v, teams]
                properties:
                  v: *v
                  teams:
                    type: array
                    items:
                      type: object
                      required: [name, parent, owns]
                      properties:
                        name: *text
                        parent: *text
                        owns: {type: string, description: The matchers of the team's alerts.}
                        escalation_policy: *text
                        roles: {type: object, description: The on-call roles that the team defines itself., additionalProperties: *text}
        304: *not_modified
  /api/v1/teams/{name}:
    get:
      operationId: getTeam
      tags: [Sites and teams]
      summary: Get a team with its escalation policy
      x-permission: view
      parameters: [{<<: *name, description: The name of the team.}]
      responses:
        <<: *rejections
        200:
          description: The team.
          content:
            application/json:
              schema:
                type: object
                required: [v, name, parent, depth, owns, members, policy, roles]
                properties:
                  v: *v
                  name: *text
                  parent: *text
                  depth: *integer
                  owns: *text
                  members: *texts
                  editable: {<<: *boolean, description: Editing is on for teams.}
                  policy: &team_policy
                    type: object
                    properties:
                      name: *text
                      repeat: *integer
                      ack_timeout_ms: *integer
                      on_exhausted: {type: string, enum: [root, stop]}
                      steps:
                        type: array
                        items: {type: object, properties: {delay_ms: *integer, targets: {$ref: "#/components/schemas/StepTargets"}}}
                  roles: {$ref: "#/components/schemas/StepTargets"}
                  support_hours: {type: object, properties: {team: *text, time_zone: *text, active: *boolean, until: *time, periods: *texts}}
                  file: {$ref: "#/components/schemas/TeamFileStatus"}
        404: *error
  /api/v1/editors/{kind}/{name}/{setting}:
    parameters: *setting_path
    get:
      operationId: openEditor
      tags: [Edits]
      summary: Get a rotation or an escalation with the names that it can use
      description: Requires the same role as editing the schedule or the team.
      x-permission: view
      responses:
        <<: *rejections
        200:
          description: The setting.
          content:
            application/json:
              schema:
                type: object
                required: [version, value, choices]
                properties:
                  <<: *setting_fields
                  file_value: {description: The value in the files.}
                  choices:
                    type: object
                    properties:
                      users: *texts
                      schedules: *texts
                      receivers: *texts
                      roles: *texts
                      current_entries: {type: array, items: *integer, description: "Each layer's current position in `users`, or -1."}
                      editable_layers: {type: array, items: *integer, description: The layers that have no later version and have not ended.}
        404: *error
  /api/v1/editors/{kind}/{name}/{setting}/preview:
    parameters: *setting_path
    post:
      operationId: previewEdit
      tags: [Edits]
      summary: Preview a change of a rotation or an escalation
      description: >-
        Requires the same role as editing the schedule or the team, and changes nothing. To apply the change, save the `value` and the
        `version` of the response as an edit.
      x-permission: view
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                value: {description: The new value. Required unless `reset` is set.}
                reset: {<<: *boolean, description: Previews the value in the files.}
                version: {<<: *text, description: The version that the change is based on.}
                effective: *effective
                keep_current_shift: {<<: *boolean, description: "Without `effective`, keeps the current shift. The default is true."}
                origins: *origins
      responses:
        <<: *rejections
        200:
          description: The effect of the change.
          content:
            application/json:
              schema:
                type: object
                required: [version, kept, teams, teams_total, warnings, until]
                properties:
                  <<: *setting_fields
                  kept: {<<: *texts, description: "When the change takes effect, and any adjustments that keep the current shift."}
                  replaces: {<<: *text, description: A description of the first scheduled change that would lose its date.}
                  effective: {<<: *time, description: When the first layer changes. Absent if the value applies now.}
                  calendar:
                    type: object
                    description: Five weeks of shifts around the change.
                    properties:
                      old: &calendar_shifts
                        type: array
                        items: {type: object, properties: {from: *time, until: *time, users: *texts, intended_gap: *boolean}}
                      new: *calendar_shifts
                  on_call: {type: object, description: Who is on call in the schedule now., properties: {old: *texts, new: *texts}}
                  shifts:
                    type: array
                    description: The shifts that change.
                    items: {type: object, properties: {schedule: *text, from: *time, until: *time, old: *texts, new: *texts}}
                  policy: *team_policy
                  teams: {<<: *texts, description: Up to 50 affected teams.}
                  teams_total: *integer
                  warnings: {<<: *texts, description: "Side effects, such as new gaps, absent users and affected overrides."}
                  time_zone: *text
                  until: {<<: *time, description: The end of the period that was checked.}
        400: *error
        404: *error
        409: *conflict
  /api/v1/team-tree:
    get:
      operationId: getTeamTree
      tags: [Sites and teams]
      summary: List teams in tree order with the people who are on call
      x-permission: view
      parameters:
        - {name: below, in: query, description: Only the teams below this team., schema: *text}
        - {name: search, in: query, description: Only the teams whose name contains this text., schema: *text}
        - {name: offset, in: query, description: The number of teams to skip., schema: {type: integer, minimum: 0}}
      responses:
        <<: *rejections
        200:
          description: Up to 100 teams.
          content:
            application/json:
              schema:
                type: object
                required: [v, teams, matching, limit]
                properties:
                  v: *v
                  matching: *integer
                  limit: *integer
                  teams:
                    type: array
                    items:
                      type: object
                      required: [name, parent, depth, on_call]
                      properties:
                        name: *text
                        parent: *text
                        depth: *integer
                        escalation_policy: *text
                        on_call: {$ref: "#/components/schemas/StepTargets"}
                        file: {$ref: "#/components/schemas/TeamFileStatus"}
        400: *error
        404: *error
  /api/v1/incident-counts:
    get:
      operationId: countIncidents
      tags: [Sites and teams]
      summary: Count the open incidents by team and by site
      description: A team's counts exclude its subteams. An incident counts for each of its affected sites.
      x-permission: view
      responses:
        <<: *rejections
        200:
          description: The counts. Teams and sites without open incidents are omitted.
          content:
            application/json:
              schema:
                type: object
                required: [v, triggered, acknowledged, teams, sites]
                properties:
                  v: *v
                  triggered: *integer
                  triggered_suppressed: {type: integer, description: The triggered incidents that are suppressed.}
                  acknowledged: *integer
                  teams: &named_counts
                    type: array
                    items: {type: object, properties: {name: *text, triggered: *integer, triggered_suppressed: *integer, acknowledged: *integer}}
                  sites: *named_counts
  /api/v1/users/{name}:
    get:
      operationId: getUser
      tags: [Sites and teams]
      summary: Get a user's teams, schedules and visible contacts
      x-permission: view
      parameters: &user_in_path [{<<: *name, description: The name of the user.}]
      responses:
        <<: *rejections
        200:
          description: The user.
          content:
            application/json:
              schema: &person
                type: object
                required: [name, full_name, teams, schedules, contacts]
                properties:
                  v: *v
                  name: *text
                  full_name: *text
                  time_zone: *text
                  recorded: {<<: *boolean, description: "The user was added with the API, and is in no file."}
                  unconfirmed: {<<: *boolean, description: The user gets no shifts until they confirm a contact.}
                  locked: *boolean
                  teams: *texts
                  schedules: {type: array, items: {type: object, properties: {name: *text, on_call: *boolean}}}
                  contacts:
                    type: array
                    description: The contacts in `profiles.visible_contacts`. The list is empty for an API token.
                    items: {type: object, properties: {key: *text, value: *text}}
        404: *error
  /api/v1/users:
    get:
      operationId: listUsers
      tags: [Sites and teams]
      summary: Search the users
      x-permission: view
      parameters:
        - {name: search, in: query, description: "Text in the name, full name or team of a user.", schema: *text}
        - {name: offset, in: query, description: The number of users to skip., schema: {type: integer, minimum: 0}}
      responses:
        <<: *rejections
        200:
          description: Up to 50 users.
          content:
            application/json:
              schema:
                type: object
                required: [v, users, matching, limit]
                properties: {v: *v, matching: *integer, limit: *integer, users: {type: array, items: *person}}
        400: *error
    post:
      operationId: addPerson
      tags: [People]
      summary: Add a person to a team
      description: >-
        Requires an admin of the team, and `editing.people`. Next, send a code to the contact and confirm it. The person gets no shifts
        until then.
      x-permission: reload
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name, team]
              properties:
                name: *text
                team: *text
                full_name: *text
                login: {<<: *text, description: The login for single sign-on.}
                contact_key: {<<: *text, description: "One of the team's `contacts`, such as `phone`."}
                contact: *text
                rotations: {<<: *texts, description: The IDs of up to 5 of the team's `rotations`.}
      responses:
        <<: *edit_responses
        200:
          description: All global nodes have stored the change.
          content: &added_person
            application/json:
              schema:
                type: object
                properties:
                  name: *text
                  onboarding: *onboarding
                  invitation: *password_link
                  missing_nodes: *texts
        202: {<<: *not_everywhere, content: *added_person}
  /api/v1/teams/{name}/people:
    get:
      operationId: getTeamPeople
      tags: [People]
      summary: Get the choices for adding a person to a team, and its changed memberships
      x-permission: view
      parameters: [{<<: *name, description: The name of the team.}]
      responses:
        <<: *rejections
        200:
          description: The choices and the memberships.
          content:
            application/json:
              schema:
                type: object
                properties:
                  team: *text
                  sso: {<<: *boolean, description: Single sign-on is configured.}
                  invites: {<<: *boolean, description: A new person gets an invitation link.}
                  denied: {<<: *text, description: Why the caller cannot add a person.}
                  contacts: {type: array, items: {type: object, properties: {key: *text, format: *text}}}
                  rotations: {type: array, items: {type: object, properties: {id: *text, schedule: *text, users: *texts}}}
                  memberships:
                    type: array
                    items: {type: object, properties: {user: *text, member: *boolean, author: *text, edited_at: *time}}
        404: *error
  /api/v1/users/{name}/onboarding/code:
    parameters: *user_in_path
    post:
      operationId: sendOnboardingCode
      tags: [People]
      summary: Send a code to a new person's contact
      description: Requires an admin of the person's team, or the person. A contact in the request replaces the saved one.
      x-permission: view
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                contact_key: {<<: *text, description: "One of the team's `contacts`, such as `phone`."}
                contact: *text
      responses: {<<: *rejections, 200: *test_results, 400: *error, 404: *error, 409: *error}
  /api/v1/users/{name}/onboarding/confirm:
    parameters: *user_in_path
    post:
      operationId: confirmOnboarding
      tags: [People]
      summary: Confirm a new person's contact, and add them to their rotations
      description: Requires an admin of the person's team, or the person. Check `joined` for each rotation.
      x-permission: view
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                code: *text
                skip_confirmation: {<<: *boolean, description: Accepts the contact without a code. Requires a root admin.}
      responses:
        <<: *edit_responses
        200:
          description: All global nodes have stored the change.
          content: &confirmed_person
            application/json:
              schema:
                type: object
                properties:
                  name: *text
                  rotations: {type: array, items: {type: object, properties: {id: *text, joined: *boolean, error: *text}}}
                  missing_nodes: *texts
        202: {<<: *not_everywhere, content: *confirmed_person}
  /api/v1/users/{name}/record:
    parameters: *user_in_path
    delete:
      operationId: forgetPerson
      tags: [People]
      summary: Delete the record of an added person whom the files now define
      x-permission: admin
      responses:
        <<: *edit_responses
        200:
          description: All global nodes have stored the change.
          content: &forgotten_person
            application/json:
              schema:
                type: object
                properties:
                  name: *text
                  missing_nodes: *texts
        202: {<<: *not_everywhere, content: *forgotten_person}
  /api/v1/members/{team}/{user}:
    parameters:
      - {<<: *name, name: team, description: The name of the team.}
      - {<<: *name, name: user, description: The name of the user.}
    put:
      operationId: saveMembership
      tags: [People]
      summary: Add or remove a member of a team
      description: Requires an admin of this team. The change takes precedence over the files until it is reset.
      x-permission: reload
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [member]
              properties:
                member: *boolean
      responses:
        <<: *edit_responses
        200:
          description: All global nodes have stored the change.
          content: &changed_membership
            application/json:
              schema:
                type: object
                properties:
                  team: *text
                  user: *text
                  missing_nodes: *texts
        202: {<<: *not_everywhere, content: *changed_membership}
    delete:
      operationId: resetMembership
      tags: [People]
      summary: Undo the change of a membership
      description: Requires an admin of this team, and also works while editing is off.
      x-permission: reload
      responses:
        <<: *edit_responses
        200: {description: All global nodes have stored the change., content: *changed_membership}
        202: {<<: *not_everywhere, content: *changed_membership}
  /api/v1/users/{name}/access:
    parameters: *user_in_path
    get:
      operationId: getUserAccess
      tags: [People]
      summary: Get a user's locks, and what the caller can do about the user
      x-permission: view
      responses:
        <<: *rejections
        200:
          description: The state of the user, account or leaver. The path can also contain one of their logins.
          content:
            application/json:
              schema:
                type: object
                properties:
                  <<: *lock_state
                  record:
                    type: object
                    description: Present for an added person. The record is `shadowed` if a file defines the name.
                    properties: {team: *text, author: *text, login: *text, shadowed: *boolean}
                  onboarding: *onboarding
                  password_login: {<<: *text, description: "The login that has a password, or an empty string."}
                  denied:
                    type: object
                    description: Why the caller cannot perform each action.
                    properties: {lock: *text, offboard: *text, unlock: *text, password_link: *text}
        404: *error
  /api/v1/locks:
    get:
      operationId: listLocks
      tags: [People]
      summary: List the active locks and offboardings
      x-permission: view
      responses:
        <<: *rejections
        200:
          description: The locks, sorted by user.
          content:
            application/json:
              schema:
                type: object
                properties:
                  locks: *locks
    post:
      operationId: lockUser
      tags: [People]
      summary: Lock a user or an account
      description: >-
        Ends the user's logins, links, replies and acknowledgements. The global tier still pages the user. Requires a root admin, or an
        admin of the user's team if the user has no grant and no duties elsewhere. A token with the purpose `lock` can lock anyone, and
        repeating its request adds no second lock.
      x-permission: lock
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [login]
              properties:
                login: {<<: *text, description: The user's name or one of their logins.}
                reason: {<<: *text, description: One line that every viewer can read.}
      responses:
        <<: *edit_responses
        200:
          description: All global nodes have stored the change.
          content: &changed_locks
            application/json:
              schema:
                type: object
                properties:
                  <<: *lock_state
                  missing_nodes: *texts
        202: {<<: *not_everywhere, content: *changed_locks}
  /api/v1/users/{name}/unlock:
    parameters: *user_in_path
    post:
      operationId: unlockUser
      tags: [People]
      summary: Reverse locks and offboardings
      description: The user stays locked while any other lock is active.
      x-permission: admin
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [locks]
              properties:
                locks: {<<: *texts, description: The IDs of the locks to reverse.}
      responses:
        <<: *edit_responses
        200: {description: All global nodes have stored the change., content: *changed_locks}
        202: {<<: *not_everywhere, content: *changed_locks}
  /api/v1/users/{name}/offboarding:
    parameters: *user_in_path
    get:
      operationId: previewOffboarding
      tags: [People]
      summary: Preview an offboarding
      description: >-
        Requires the same role as offboarding. Get `/api/v1/status` first, because the node learns about the edges' logins and standby steps
        from that check.
      x-permission: reload
      responses:
        <<: *rejections
        200:
          description: The shifts that need a substitute, and what an offboarding leaves behind.
          content:
            application/json:
              schema:
                type: object
                properties:
                  <<: *lock_state
                  needs_substitute: {<<: *texts, description: One sentence for each reason.}
                  silences: {type: array, items: {type: object, properties: {id: *text, comment: *text, ends_at: *time}}}
                  added_people: *texts
                  overrides: *texts
                  files: {<<: *texts, description: The files that name the user.}
                  edge_logins: {<<: *texts, description: The edges at which the user has a login.}
                  fixed_recipients: {<<: *texts, description: The edges whose standby steps contain the user's address.}
                  unreachable_sites: {<<: *texts, description: The disconnected sites whose roster contains the user.}
                  unchecked_sites: {<<: *texts, description: The sites whose logins and standby steps are unknown.}
        404: *error
    post:
      operationId: offboardUser
      tags: [People]
      summary: Offboard a user
      description: >-
        Locks the user, erases their edited contacts and password, and removes them from teams and rotations. If a substitute is needed and
        none is given, the user is only locked, so check `offboarded`. Requires a root admin, or an admin of the user's team if the user has
        no grant and no duties elsewhere.
      x-permission: reload
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                substitute: {<<: *text, description: The name of another user.}
                reason: {<<: *text, description: One line that every viewer can read.}
      responses:
        <<: *edit_responses
        200:
          description: All global nodes have stored the change.
          content: &offboarded_user
            application/json:
              schema:
                type: object
                properties:
                  <<: *lock_state
                  needs_substitute: *texts
                  missing_nodes: *texts
        202: {<<: *not_everywhere, content: *offboarded_user}
  /api/v1/users/{name}/password-link:
    parameters: *user_in_path
    post:
      operationId: createPasswordLink
      tags: [People]
      summary: Create a link that sets a user's password
      description: >-
        The admin who added a person can renew their invitation until it is used. Other links require the login of a root admin.
      x-permission: reload
      responses:
        <<: *rejections
        200:
          description: The link.
          content:
            application/json:
              schema:
                type: object
                properties:
                  name: *text
                  link: *password_link
        400: *error
  /api/tocsin/v1/password:
    post:
      operationId: changePassword
      tags: [People]
      summary: Change your password
      description: Send the current password with basic authentication. The change ends all your sessions.
      x-permission: view
      security: [{password: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [password]
              properties:
                password: {<<: *text, description: At least 12 characters and at most 72 bytes.}
      responses:
        <<: *edit_responses
        200:
          description: All global nodes have stored the change.
          content: &changed_password
            application/json:
              schema:
                type: object
                properties:
                  name: *text
                  login: *text
                  missing_nodes: *texts
        202: {<<: *not_everywhere, content: *changed_password}
  /api/tocsin/v1/password/link:
    post:
      operationId: usePasswordLink
      tags: [People]
      summary: Set a password with a link
      description: The `login` and the `key` are in the fragment of the link. The status is 403 if the link is no longer valid.
      <<: *public
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [login, key, password]
              properties:
                login: *text
                key: *text
                password: {<<: *text, description: At least 12 characters and at most 72 bytes.}
      responses:
        <<: *edit_responses
        200: {description: All global nodes have stored the change., content: *changed_password}
        202: {<<: *not_everywhere, content: *changed_password}
  /api/tocsin/v1/password/forgot:
    post:
      operationId: forgotPassword
      tags: [People]
      summary: Send a user a link that sets their password
      description: The link is valid for 15 minutes. Root admins and users without a password get no link.
      <<: *public
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [login]
              properties:
                login: *text
      responses:
        <<: *rejections
        200:
          description: The response is the same for every login.
          content:
            application/json:
              schema:
                type: object
                properties:
                  v: *v
        400: *error
  /api/v1/users/{name}/profile:
    get:
      operationId: getUserSettings
      tags: [Sites and teams]
      summary: Get a user's editable settings
      description: Only the user and root admins see the values of contacts, but not with a token. To change a setting, save an edit.
      x-permission: view
      parameters: *user_in_path
      responses:
        <<: *rejections
        200:
          description: The settings, and the receivers that the user can choose.
          content:
            application/json:
              schema:
                type: object
                required: [v, name, full_name, time_zone, notify, contacts, rules, receivers, denied]
                properties:
                  v: *v
                  name: *text
                  default_time_zone: *text
                  can_skip_confirmation: *boolean
                  full_name: &user_setting
                    type: object
                    properties: &user_setting_members
                      kind: *text
                      name: *text
                      setting: *text
                      version: *text
                      file: *text
                      value: {description: The active value.}
                      file_value: {description: The value that applies after a reset.}
                      edit:
                        type: object
                        properties: {author: *text, edited_at: *text, state: *text, file_changed: *boolean, warning: *text}
                  time_zone: *user_setting
                  notify: *user_setting
                  contacts:
                    type: array
                    items:
                      type: object
                      properties:
                        <<: *user_setting_members
                        key: *text
                        format: {type: string, enum: [phone, email, text]}
                        visible: *boolean
                        locked: {type: string, description: Why the contact can be changed only in the files.}
                        receivers: *texts
                  rules: &user_rules
                    type: array
                    items: {type: object, properties: {receiver: *text, after_ms: *integer, low_urgency: *boolean}}
                  file_rules: *user_rules
                  receivers: {type: array, items: {type: object, properties: {name: *text, missing_contact: *text}}}
                  denied: {type: object, properties: {save: *text, reset: *text}}
        404: *error
  /api/v1/users/{name}/contact-code:
    post:
      operationId: sendContactCode
      tags: [Sites and teams]
      summary: Send a test page with a code to a new contact
      description: >-
        Requires a login. Check `accepted`, and then save the edit of the contact with `code`, at any node. A code is valid for 15 to 30
        minutes. In one hour, a node sends 10 codes for each user and 300 in total, and allows 10 wrong codes for each user.
      x-permission: own_user
      parameters: *user_in_path
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [key, value]
              properties:
                key: *text
                value: *text
                receiver: {type: string, description: The receiver that sends the code. The default is the first one that uses the contact.}
      responses: {<<: *rejections, 200: *test_results, 400: *error, 404: *error, 409: *error, 503: *error}
  /api/v1/full-names:
    get:
      operationId: listFullNames
      tags: [Sites and teams]
      summary: List the full names of all users
      x-permission: view
      responses:
        <<: *rejections
        200:
          description: The users who have a full name.
          content:
            application/json:
              schema:
                type: object
                required: [v, users]
                properties: {v: *v, users: {type: array, items: {type: object, properties: {name: *text, full_name: *text}}}}
  /api/v1/me:
    get:
      operationId: getProfile
      tags: [Sites and teams]
      summary: Get your own teams and notification rules
      x-permission: view
      responses:
        <<: *rejections
        200:
          description: Your profile.
          content:
            application/json:
              schema:
                type: object
                required: [v, name, is_user, teams, notification_rules]
                properties:
                  v: *v
                  name: *text
                  is_user: {type: boolean, description: False for an account or a token.}
                  time_zone: *text
                  warning: {type: string, description: The contact methods that cannot work.}
                  teams: *texts
                  notification_rules:
                    type: array
                    items:
                      type: object
                      properties:
                        receiver: *text
                        after_ms: *integer
                        low_urgency: *boolean
                        methods: {type: array, items: {type: object, properties: {method: *text,
                          address: {<<: *text,
                          description: "Set only for Twilio and email, because other contact details can be secrets."}, from: *text}}}
  /api/v1/team-files:
    get:
      operationId: listTeamFiles
      tags: [Sites and teams]
      summary: List team files and user files with their state, and all files that differ between nodes
      x-permission: view
      parameters:
        - {name: files, in: query, description: "If false, the `files` list is empty.", schema: *boolean}
      responses:
        <<: *rejections
        200:
          description: The files on this node.
          content:
            application/json:
              schema:
                type: object
                required: [v, node, files]
                properties:
                  v: *v
                  node: *text
                  globals: *globals
                  differing: {type: integer, description: The number of team files and user files that differ between the reachable global nodes.}
                  differences:
                    type: array
                    items:
                      type: object
                      required: [file, description, since]
                      properties: {file: *text, team: *text, site: *text, group: *text, description: *text, since: *time}
                  not_compared:
                    type: array
                    description: The live nodes that run another release or have not reported their configuration yet.
                    items:
                      type: object
                      required: [node]
                      properties: {node: *text, site: *text, group: *text}
                  files:
                    type: array
                    items:
                      type: object
                      required: [name, kind, state]
                      properties:
                        name: *text
                        kind: {type: string, enum: [team, users]}
                        team: *text
                        state:
                          type: string
                          enum: [current, last_good, not_loaded]
                          description: A rejected file is `last_good` if its last good version is active, and otherwise `not_loaded`.
                        differs: *boolean
                        hash: {<<: *text, description: Equal on nodes that have the same active version.}
                        error: *text
  /api/v1/history:
    get:
      operationId: queryHistoryV1
      tags: [History]
      summary: Query the node's history
      description: An alias of `/api/tocsin/v1/history` that accepts the same parameters.
      x-permission: view
      responses: {<<: *rejections, 200: {$ref: "#/components/responses/History"}, 400: *error, 404: *error}
  /api/v1/report:
    get:
      operationId: getReport
      tags: [History]
      summary: Get an on-call report for a team and the teams below it
      x-permission: view
      parameters:
        - {name: team, in: query, description: The default is the root team., schema: *text}
        - {name: since, in: query, description: The default is 7 days before `until`., schema: *time}
        - {name: until, in: query, description: The exclusive end of the period. The default is the current time., schema: *time}
        - {name: time_zone, in: query, description: The time zone of the intervals in `series`., schema: *text}
        - {name: format, in: query, schema: {type: string, enum: [json, csv], default: json}}
        - {name: table, in: query, description: The table for CSV., schema: {type: string, enum: [summary, series, teams, people, alerts]}}
      responses:
        <<: *rejections
        200:
          description: The report.
          content: {application/json: {schema: {$ref: "#/components/schemas/Report"}}, text/csv: {schema: *text}}
        400: *error
        404: *error
  /api/v1/postmortem:
    get:
      operationId: getPostmortem
      tags: [History]
      summary: Get one timeline for several incidents
      description: >-
        Select incidents either by ID, or by a period and teams. A period selects the incidents that were open during it, and only their
        events within it. Earlier firings of an alert and site outages come from this node's history, so they are missing for times when
        this node was down.
      x-permission: view
      parameters:
        - {name: incident, in: query, description: An ID or its prefix. Can be repeated., schema: {type: array, items: *text}}
        - {name: team, in: query, description: Includes the teams below it. Can be repeated., schema: {type: array, items: *text}}
        - {name: since, in: query, description: The default is 7 days before `until`., schema: *time}
        - {name: until, in: query, description: The exclusive end of the period. The default is the current time., schema: *time}
        - {name: time_zone, in: query, description: The time zone for Markdown. The default is set in `global.yml`., schema: *text}
        - {name: format, in: query, schema: {type: string, enum: [json, markdown], default: json}}
      responses:
        <<: *rejections
        200:
          description: The timeline.
          content: {application/json: {schema: {$ref: "#/components/schemas/Postmortem"}}, text/markdown: {schema: *text}}
        400: *error
        404: *error
  /api/tocsin/v1/session/code:
    post:
      operationId: approveLogin
      tags: [Sessions]
      summary: Approve a command's login with the current session
      description: The code is valid for 60 seconds. The new session has the groups and the expiry time of the current one.
      x-permission: login
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [challenge]
              properties:
                challenge: {type: string, description: The PKCE challenge for the method `S256`.}
                port: {type: integer, description: The port on `127.0.0.1` at which the command receives the code.}
                state: {type: string, description: Up to 128 characters of base64url that the redirect returns to the command.}
      responses:
        <<: *rejections
        200:
          description: The code, and the URL that delivers it if the request has a `port`.
          headers: {Cache-Control: {schema: *text}}
          content:
            application/json: {schema: {type: object, required: [v, code], properties: {v: *v, code: *text, redirect_url: *text}}}
        400: *error
  /api/tocsin/v1/session/code/token:
    post:
      <<: *public
      operationId: redeemLoginCode
      tags: [Sessions]
      summary: Exchange the code of an approved login for a session token
      description: The status is 403 if the code has expired, has been used, or does not belong to the PKCE verifier.
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [code, verifier], properties: {code: *text, verifier: *text}}}}
      responses: {<<: *rejections, 200: {$ref: "#/components/responses/Session"}}
  /api/tocsin/v1/session/device:
    post:
      <<: *public
      operationId: beginDeviceLogin
      tags: [Sessions]
      summary: Begin single sign-on for a client without a browser
      responses:
        <<: *rejections
        200:
          description: The user must open the URL and enter the user code.
          content:
            application/json:
              schema:
                type: object
                required: [v, device_code, user_code, verification_uri, interval, expires_in]
                properties:
                  v: *v
                  device_code: *text
                  user_code: *text
                  verification_uri: *text
                  verification_uri_complete: *text
                  interval: {type: integer, description: The number of seconds between requests for the token.}
                  globals: *globals
                  expires_in: {type: integer, description: The lifetime of the codes in seconds.}
        404: *error
  /api/tocsin/v1/session/device/token:
    post:
      <<: *public
      operationId: pollDeviceLogin
      tags: [Sessions]
      summary: Get the session token after the user has confirmed the login
      description: >-
        Repeat the request every `interval` seconds, and wait longer after `slow_down`. The status is 403 if the login was rejected or the
        code has expired, and 404 if single sign-on is not configured.
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [device_code], properties: {device_code: *text}}}}
      responses:
        <<: *rejections
        200: {$ref: "#/components/responses/Session"}
        202:
          description: The user has not confirmed the login yet.
          content:
            application/json: {schema: {type: object, required: [status], properties: {v: *v, status: {type: string, enum: [pending, slow_down]}}}}
        404: *error
  /auth/login:
    get:
      <<: *public
      operationId: beginBrowserLogin
      tags: [Sessions]
      summary: Redirect a browser to the identity provider
      parameters:
        - {name: base, in: query, description: The public URL at which the browser reaches this node., schema: *text}
        - {name: view, in: query, description: The view to open after the login., schema: *text}
      responses: {<<: *rejections, 302: *redirect, 404: *error}
  /auth/callback:
    get:
      <<: *public
      operationId: finishBrowserLogin
      tags: [Sessions]
      summary: Receive the identity provider's response and set the session cookie
      description: After a failure, the node redirects to `/#/login?error=CODE`.
      parameters: [{name: code, in: query, schema: *text}, {name: state, in: query, schema: *text}, {name: error, in: query, schema: *text}]
      responses: {<<: *rejections, 302: *redirect, 404: *error}
  /api/v1/pagerduty:
    post:
      <<: *public
      operationId: receivePagerDutyWebhook
      tags: [Webhooks]
      summary: Receive a signed webhook from PagerDuty
      description: The status is 401 if the signature is invalid, and 404 if `pagerduty.webhook_secrets` is not set.
      parameters: [{name: X-PagerDuty-Signature, in: header, required: true, schema: *text}]
      requestBody: {required: true, content: {application/json: {schema: {type: object}}}}
      responses:
        <<: *rejections
        200: {description: The node has processed the webhook., content: *webhook_result}
        202: {description: The node is looking up the incident in PagerDuty., content: *webhook_result}
        400: *error
        404: *error
  /api/v1/ntfy:
    post:
      <<: *public
      operationId: receiveNtfyPress
      tags: [Webhooks]
      summary: Acknowledge with the signed token from an ntfy notification
      description: The status is 409 if the button is outdated or some incidents of the digest were skipped.
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [user, token], properties: {user: *text, token: *text}}}}
      responses:
        <<: *rejections
        200:
          description: The incidents are acknowledged or resolved.
          content: &press_result {application/json: {schema: {type: object, required: [message], properties: {message: *text}}}}
        202: {description: The acknowledgement is stored but not confirmed., content: *press_result}
        400: *error
        404: *error
        409: *error
        413: *error
  /api/v1/slack:
    post:
      <<: *public
      operationId: receiveSlackPress
      tags: [Webhooks]
      summary: Receive a signed button press from Slack
      description: The status is 401 if the signature is invalid, and 404 unless Slack is configured under `buttons`.
      parameters:
        - {name: X-Slack-Signature, in: header, required: true, schema: *text}
        - {name: X-Slack-Request-Timestamp, in: header, required: true, schema: *text}
      requestBody: {required: true, content: {application/x-www-form-urlencoded: {schema: {type: object, properties: {payload: *text}}}}}
      responses: {<<: *rejections, 200: {description: The result goes to the response URL.}, 400: *error, 404: *error, 413: *error}
  /api/v1/telegram:
    post:
      <<: *public
      operationId: receiveTelegramPress
      tags: [Webhooks]
      summary: Receive a button press from Telegram
      description: The status is 401 if the token is wrong, and 404 unless Telegram is configured under `buttons`.
      parameters: [{name: X-Telegram-Bot-Api-Secret-Token, in: header, required: true, schema: *text}]
      requestBody: {required: true, content: {application/json: {schema: {type: object}}}}
      responses:
        <<: *rejections
        200:
          description: A call of `answerCallbackQuery` with the result, or an empty object if the update is not a button press.
          content: {application/json: {schema: {type: object}}}
        400: *error
        404: *error
        413: *error
  /api/v1/twilio:
    post:
      <<: *public
      operationId: receiveTwilioWebhook
      tags: [Webhooks]
      summary: Receive a signed key press, text reply or delivery report from Twilio
      description: The status is 403 if the signature is invalid, and 404 if no receiver has an `answer_url`.
      parameters:
        - {name: X-Twilio-Signature, in: header, required: true, schema: *text}
        - {name: page, in: query, description: The page that a delivery report is about., schema: *text}
      requestBody: {required: true, content: {application/x-www-form-urlencoded: {schema: {type: object, additionalProperties: *text}}}}
      responses: {<<: *rejections, 200: {description: The response in TwiML., content: {text/xml: {schema: *text}}}, 400: *error, 404: *error}

components:
  securitySchemes:
    session: {name: tocsin-session}
  schemas:
    ReportTotals:
      type: object
      properties:
        team: {type: string, description: Present in the rows of `teams`.}
        start: {<<: *time, description: Present in the rows of `series`.}
        incidents: *integer
        high_urgency: *integer
        low_urgency: *integer
        acknowledged: *integer
        resolved: *integer
        escalated: *integer
        attached: *integer
        pages: *integer
        night_pages: *integer
        wakeups: *integer
        messages: *integer
        night_messages: *integer
        paged_incidents: *integer
        night_incidents: *integer
        time_to_acknowledge: &percentiles
          type: object
          description: Durations in seconds, which are null if `count` is 0.
          properties: {count: *integer, median: &seconds {type: integer, nullable: true}, p90: *seconds}
        time_to_resolve: *percentiles
    PostmortemLine:
      type: object
      description: One or more similar events. `title`, `site` and `who` list their first few values for display.
      required: [at, until, what, label, count, events]
      properties:
        at: *time
        until: *time
        what: *text
        label: *text
        count: *integer
        incident: {type: string, description: Omitted unless all events share it.}
        title: *text
        site: *text
        who: *text
        text: {type: string, description: Omitted unless all events share it.}
        events: {type: array, description: Indexes into the postmortem's `events`., items: *integer}
    Postmortem:
      type: object
      required: [v, gaps, incidents, events]
      properties:
        v: *v
        summary: {type: string, description: Omitted if there are no events.}
        story: {type: array, description: "The key events, oldest first.", items: {$ref: "#/components/schemas/PostmortemLine"}}
        folded: {type: array, description: "All events, with similar events in one line.", items: {$ref: "#/components/schemas/PostmortemLine"}}
        gaps: {type: array, description: Reasons why events may be missing., items: {type: object, properties: {kind: *text, text: *text}}}
        incidents:
          type: array
          items: {type: object, properties: {id: *text, title: *text, team: *text, opened_at: *time, resolved_at: *time}}
        chart:
          type: object
          description: Counts for up to 48 equal intervals, which start at a round time and cover all events. Omitted if no site is affected.
          properties:
            from: *time
            interval_ms: *integer
            sites:
              type: array
              items:
                type: object
                properties: {site: *text, firing: {type: array, items: *integer}, standby_pages: {type: array, items: *integer}}
        events:
          type: array
          description: Oldest first.
          items:
            type: object
            required: [at, what, label]
            properties:
              at: *time
              what:
                type: string
                description: The type of a timeline entry, or `alert firing`, `alert resolved`, `site unreachable` or `site reachable`.
              label: {type: string, description: The readable form of `what`.}
              incident: *text
              title: *text
              site: *text
              who: *text
              text: *text
              standby: {type: boolean, description: True for a page that an edge sent on standby.}
    Report:
      type: object
      required: [v, team, since, until, time_zone, complete, gaps, summary, bucket, series, teams, people, alerts]
      properties:
        v: *v
        team: *text
        since: *time
        until: *time
        time_zone: *text
        complete: {type: boolean, description: True if there are no gaps.}
        gaps: {type: array, items: {type: object, properties: {kind: *text, text: *text, from: *time, until: *time}}}
        summary: &totals {$ref: "#/components/schemas/ReportTotals"}
        bucket: {type: string, enum: [hour, day, week]}
        series: {type: array, items: *totals}
        teams: {type: array, items: *totals}
        people:
          type: array
          items:
            type: object
            properties:
              user: *text
              time_zone: *text
              pages: *integer
              night_pages: *integer
              wakeups: *integer
              messages: *integer
              night_messages: *integer
              paged_incidents: *integer
              night_incidents: *integer
              acknowledged: *integer
              on_call_hours: {type: number}
        alerts:
          type: array
          description: The 100 alerts with the most incidents and flaps. A flap reopens a resolved incident.
          items:
            type: object
            properties: {name: *text, team: *text, incidents: *integer, pages: *integer, night_pages: *integer, wakeups: *integer,
              messages: *integer, night_messages: *integer, paged_incidents: *integer, night_incidents: *integer, flaps: *integer}
        alerts_total: *integer
    Heartbeat:
      properties:
        cron: *text
        time_zone: *text
        grace: *text
        deadline: {<<: *time, description: The time by which the next heartbeat must arrive.}
        failure: {type: object, description: The latest failure., properties: {at: *time, message: *text}}
    Incident:
      properties:
        responder_names: {<<: *texts, description: In lists only. The assignee and the recipients of the current step.}
        folded: {type: integer, description: In the list only. The number of incidents that are folded under this one.}
        folded_attached: {type: integer, description: In the list only. The number of attached incidents among them.}
        attached_to: {<<: *text, description: The ID of the cause that the incident is attached to.}
        cause_title: {<<: *text, description: The title of that cause.}
        release_at: {<<: *time, description: When the attachment ends unless the cause returns.}
        urgency: {type: string, enum: [high, low], description: The value is `low` while the incident waits for support hours.}
        dedup_key: {type: string, description: A key that all occurrences of the incident share.}
        alerts: {type: integer, description: "The number of firing alerts, or of all alerts if the incident is resolved."}
        stale_members: {type: integer, description: The number of firing alerts from unreachable edges.}
        phase: {type: integer, description: 0 for the owning team's policy and 1 for the root team's policy.}
        round: {<<: *integer, description: "The most recent round of the policy, counted from 0."}
        step: {type: integer, description: The most recent step counted from 0. The value is -1 before the first step.}
        deferred: {type: boolean, description: True if the incident is waiting for support hours.}
        wait_step: {type: boolean, description: True if the latest escalation step is a `wait` step.}
        group_wait_until: {type: string, format: date-time, description: "While the first page waits for `group_wait`, the end of that wait."}
        created_by: {type: string, description: The user who created a manual incident.}
        resolved_at: *time
        snoozed_by: *text
        ack_ends_at: {<<: *time, description: When the acknowledgement times out or the snooze ends.}
        new_alerts: {type: integer, description: The number of firing alerts that the acknowledgement does not cover.}
        next_step_at: {<<: *time, description: When the next escalation step is due.}
        terminal: {type: string, description: Why the escalation has ended or is paused.}
        suppressed:
          type: string
          enum: [silenced, inhibited, muted]
          description: Present if all firing alerts are suppressed, so that no one is paged.
        inhibited_by: {<<: *inhibitions, description: Up to 10 incidents that inhibit this incident. Absent if the request uses a link key.}
        silenced_by: {type: array, items: {$ref: "#/components/schemas/SilenceReference"}}
        known_as: {<<: *texts, description: The IDs that edges used for this incident on standby. They also work in paths.}
    IncidentDetails:
      type: object
      required: [v, members, timeline, you, by_link]
      properties:
        v: *v
        description: *text
        labels: *labels
        alarm_labels: *labels
        silence_matchers:
          type: array
          description: >-
            Matchers for the incident's current and future alerts. To keep a silence from covering other teams, set its annotation
            `covered_teams` to the incident's team. Omitted for the link in a page, and if no label identifies the incident.
          items: {$ref: "#/components/schemas/Matcher"}
        silence_site: {type: string, description: "A site at which a grant lets the user silence the incident, if the user's roles do not."}
        alarm_summary: *text
        first_alert: {$ref: "#/components/schemas/FirstAlert"}
        runbook_urls: {<<: *texts, description: "Up to 3 HTTP or HTTPS URLs from the annotation `runbook_url` or `runbook`, without credentials."}
        graph_url: {<<: *text, description: "An HTTP or HTTPS URL from `generatorURL`, without credentials."}
        members:
          type: array
          description: Up to 1,000 entries, with one entry for each edge that reports an alert.
          items:
            type: object
            required: [site, fingerprint, state, labels]
            properties:
              site: *text
              hub: {<<: *text, description: The hub that reports the alert. Absent if the alert's own site reports it.}
              node: *text
              fingerprint: *text
              state: {type: string, enum: [firing, resolved, stale], description: An alert is `stale` while its edge is unreachable.}
              holds_open: {<<: *boolean, description: Whether the alert keeps the incident open.}
              suppressed: *text
              inhibited: {<<: *boolean, description: True if a rule in `global.yml` inhibits the alert.}
              inhibited_by: {<<: *inhibitions, description: An incident that inhibits the alert. Absent if the request uses a link key.}
              covered: {type: boolean, description: Whether an acknowledgement covers the alert.}
              duplicate: {<<: *boolean, description: True if another entry has the same alert from another edge of the site.}
              reason: *text
              starts_at: *time
              starts_at_local: {type: string, description: See `opened_at_local`.}
              transitions: *integer
              subject: {<<: *text, description: What the alert is about. A duplicate omits it.}
              labels: *labels
              annotations: *labels
        members_left_out: {<<: *integer, description: The number of entries that are omitted from `members`.}
        alerts_left_out: {<<: *integer, description: The number of distinct alerts that are omitted from `members`.}
        unreachable: {$ref: "#/components/schemas/Unreachable"}
        cut_off: {<<: *texts, description: The sites that have not confirmed the acknowledgement.}
        unreachable_node: {type: string, description: An unreachable global node that may still be paging for a manual incident.}
        next: {<<: *texts, description: The users and receivers that the next step will page.}
        escalates_to: {type: string, description: The users and receivers that a request to escalate would page. It is absent if the request would fail.}
        after_ack: {<<: *texts, description: The users and receivers that are paged when the acknowledgement times out.}
        escalation: {$ref: "#/components/schemas/Escalation"}
        denied: {type: object, description: The error message for each action that your roles do not allow., additionalProperties: *text}
        team_because: {<<: *text, description: Why the team owns the incident.}
        team_changes: *integer
        reassigned: *boolean
        given_to: {type: string, description: The user that the incident was reassigned to or created for.}
        inhibits:
          <<: *inhibitions
          description: Up to 1,000 incidents that this incident inhibits. Absent if the request uses a link key.
        inhibits_left_out: *integer
        related_incidents: {<<: *integer, description: The number of other teams' open incidents that are related to this one.}
        open_causes: {<<: *integer, description: The number of other causes that have attached alerts at the incident's sites.}
        update: *latest_update
        attached_incidents: {<<: *integer, description: The number of open incidents that are attached to this one.}
        acks:
          type: array
          items: {type: object, properties: {user: *text, at: *time,
            holds: {<<: *boolean, description: Whether the acknowledgement is still active.}, covers: {type: string,
            enum: [alerts, incident], description: Only `incident` also covers alerts that fire later.}}}
        pages:
          type: array
          description: The pages of the current step. A page is pending if both `accepted` and `refused` are false.
          items: {type: object, properties: {target: *text, reason: *text, accepted: *boolean, refused: *boolean,
            due_at: {<<: *time, description: When a delayed notification rule is due.}}}
        notified: {type: object, description: Whether each recipient's page was accepted., additionalProperties: *boolean}
        responders:
          type: array
          items:
            type: object
            properties: {whom: {type: string, enum: [user, schedule, team]}, name: *text, by: *text, at: *time, paged: *boolean,
              waits: {<<: *boolean, description: True until the responder acknowledges the incident.}}
        timeline:
          type: array
          items: {$ref: "#/components/schemas/TimelineEntry"}
          description: Up to 400 entries, from oldest to newest.
        timeline_left_out: *integer
        you: {type: string, description: The user who made the request.}
        opened_at_local: {type: string, description: "With a link key, the time as the user's pages show it."}
        snoozed_until_local: {type: string, description: "With a link key, the end of the snooze in the same form."}
        viewed: {type: string, description: "With a link key, an opaque token for the firing alerts that are not suppressed."}
        by_link: {<<: *boolean, description: Whether the request used a link key.}
        called: {type: boolean, description: Whether you are an added responder who has not acknowledged yet.}
    Simulation:
      type: object
      required: [v, labels, site, at, team, timeline, end]
      properties:
        v: *v
        labels: *labels
        site: *text
        at: *time
        node: *text
        team: {type: object, properties: {name: *text, why: *text, owns: *text, line: *integer, path: *texts}}
        rule: {type: object, properties: {name: *text, why: *text, matchers: *text, line: *integer}}
        urgency: {type: object, properties: {name: {type: string, enum: [high, low, wait]}, why: *text}}
        timeline:
          type: array
          items:
            type: object
            required: [event, at, after_ms]
            properties:
              event: {type: string, enum: [page, no_one_on_call]}
              at: *time
              after_ms: *integer
              team: *text
              policy: *text
              round: {<<: *integer, description: Counted from 1.}
              step: {<<: *integer, description: Counted from 1.}
              user: {<<: *text, description: Absent if the page goes to a shared receiver.}
              receiver: *text
              method: *text
              reason: {<<: *text, description: "The [reason](webhook.md#reasons) for the page."}
              urgency: *text
              continues_open_page: {<<: *boolean, description: True if the page only updates an open page in a service such as PagerDuty.}
        end: {type: object, properties: {kind: {type: string, enum: [ended, repeats, limit]}, why: *text, at: *time, after_ms: *integer}}
        overrides: {type: integer, description: The number of overrides that were applied.}
        silences: {type: array, items: {$ref: "#/components/schemas/SilenceReference"}}
        not_simulated:
          <<: *texts
          description: Descriptions of what the simulation omits. Their wording can change, as can that of the `why` fields.
    StepTargets:
      type: array
      items:
        type: object
        required: [team, warnings]
        properties:
          team: *text
          role: *text
          schedule: *text
          receiver: *text
          users: {<<: *texts, description: The users who would be paged now.}
          replaced: *texts
          until: *time
          intended_gap: *boolean
          warnings: {<<: *texts, description: The contact methods that cannot work.}
    TeamFileStatus:
      type: object
      required: [name, nodes]
      properties:
        name: *text
        nodes:
          type: array
          items:
            type: object
            properties:
              node: *text
              url: *text
              state: {type: string, enum: [current, last_good, not_loaded, missing, unreachable, unknown]}
              differs:
                <<: *boolean
                description: Whether the version differs from the version on the responding node, which is listed first.
              error: *text
    Site:
      type: object
      required: [site, state, duty_here, streams]
      properties:
        site: *text
        state: {type: string, enum: [live, silent], description: The value is `silent` if the site is unreachable.}
        reachable: {type: boolean, description: Whether any global node is in contact with the site.}
        duty_here: {type: boolean, description: Whether this node has paging duty.}
        duty_holder: {type: string, description: The global node that has paging duty.}
        granted_by: {type: string, description: The edge that assigns paging duty.}
        unreachable_since: *time
        last_standby_page_at: *time
        hubs: &site_hubs
          type: array
          description: The other sites that report for this site.
          items: {type: object, required: [site, reachable], properties: {site: *text, reachable: {type: boolean}}}
        alerts: &site_alerts
          type: object
          description: >-
            The number of active forwarded and local alerts for each known severity and `other`, and of `suppressed` alerts.
            An alert counts for the site that it is about. The omitted alerts of a hub count for no site.
          additionalProperties: *integer
        worst_alerts: &worst_alerts
          type: array
          description: >-
            Up to 3 names of active forwarded and local alerts, ordered by severity and then by the number of alerts.
            If the site has many alerts of one severity, the names come from a sample.
          items:
            type: object
            properties:
              alertname: {type: string, description: The first 200 bytes of the name.}
              severity: {type: string, description: A known severity or `other`.}
        local: &site_local
          type: object
          description: The local alerts and silences that the site shares. A site without edges has the state of its hub.
          properties:
            state: &sharing_state {type: string, enum: ["off", no_data, over_limit, stale, partial, current]}
            age_ms: {type: integer, description: The value is -1 if there is no data.}
            alerts: *integer
            silences: *integer
            omitted_alerts: {type: integer, description: The number of alerts that are counted but not listed.}
            omitted_silences: *integer
            silences_off: {type: boolean, description: True if an edge of the site shares its alerts but not its silences.}
        roster:
          type: array
          description: The people who are now on the roster of an unreachable site.
          items: {type: object, properties: {user: *text, schedule: *text}}
        streams:
          type: array
          description: The edges of the site. An edge gets another entry if it starts with a new database.
          items:
            type: object
            properties:
              node: *text
              group: *text
              stream: *text
              live: {<<: *boolean, description: Whether the edge has contacted this node within `silent_after`.}
              reachable: *boolean
              last_seen_ms_ago: {<<: *integer, description: The value is -1 if the edge has not connected since the node started.}
              duty_holder: *text
              granted_by: *text
              settled: *boolean
              epoch: *integer
              url: *text
              sharing: *sharing_state
              cursor: {type: integer, description: The newest alert update that this node has received.}
              high: {type: integer, description: The newest alert update on the edge.}
              firing: {<<: *integer, description: The number of firing alerts.}
    SiteWithoutEdges:
      type: object
      required: [site, hubs]
      properties:
        site: *text
        hubs: *site_hubs
        alerts: *site_alerts
        worst_alerts: *worst_alerts
        local: *site_local
