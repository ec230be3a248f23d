/* Judges a story by docs/guarantees/rules.md. Each violation has the name of its check. */
#pragma once

#include "tests/sim/attachments/model.h"

/* The situations that the checks have judged. A count of 0 means that a check proved nothing. */
#define SITUATIONS(X) \
    X(ATTACHMENTS, "attachments") \
    X(SURVIVORS, "survivors that had to page") \
    X(SURVIVORS_OF_EXPIRY, "  after an expiry") \
    X(SURVIVORS_SUPPRESSED, "  suppressed at the release") \
    X(SURVIVORS_IN_GAP, "  in a gap at the release") \
    X(SURVIVORS_ANSWERED_BEFORE, "  answered before they were attached") \
    X(SURVIVORS_ANSWERED_BY_LOGIN, "  answered with a login while attached") \
    X(SURVIVORS_ANSWERED_BY_LINK, "  answered through a link while attached") \
    X(SURVIVORS_SNOOZED, "  snoozed while attached") \
    X(SURVIVORS_OF_OLD_CAUSE, "  whose cause also had an old alert") \
    X(OLD_ANSWERS, "old answers that had to outlast a release") \
    X(OLD_ANSWERS_BESIDE_SURVIVOR, "  and a survivor that recovered later") \
    X(STANDBY_PAGES_AT_EXPIRY, "allowed standby pages for an old host after an expiry") \
    X(QUIET_RELEASES, "releases that had to page no one") \
    X(QUIET_RELEASES_WITH_ALERTS, "  although the incident kept firing") \
    X(QUIET_REPAIRS, "repairs without a survivor in any incident") \
    X(TAKE_BACKS, "incidents that were taken back and kept firing") \
    X(ANSWERS_AFTER_RELEASE, "answers after a release that had to last") \
    X(NEW_ALERTS, "new alerts that had to page in an attached incident") \
    X(ALARMS, "outage alarms that had to open") \
    X(ALARMS_WITH_OLD_INCIDENTS, "  only because of alerts in old incidents") \
    X(ALARMS_AT_RELEASE, "acknowledged alarms that had to stay quiet at a release") \
    X(SMALL_OUTAGES, "outages that were too small for the alarm") \
    X(UPDATES, "updates that had to reach the user on call") \
    X(UPDATES_AFTER_HANDOFF, "  after a shift change")

enum situation {
#define X(name, text) name,
    SITUATIONS(X)
#undef X
        SITUATIONS_N
};

struct judge {
    struct sim *s; /* Its history receives the violations. */
    const struct story *story;
    struct model models[INCIDENTS];
    unsigned *counts; /* Indexed by enum situation. */
};

/* Checks that each incident pages when it must, and at no other time. */
void check_incident_pages(struct judge *j);
/* The following checks apply only to runs without faults. */
void check_outage_alarm(struct judge *j);
void check_updates(struct judge *j);
void check_requests(struct judge *j);
