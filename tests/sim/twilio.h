/* Helpers for simulations that play the part of Twilio. */
#pragma once

#include "tests/sim/sim.h"

#define TWILIO_TOKEN "simulated-token"
/* The settings that all Twilio integrations of a simulation share, in YAML's flow style. */
#define TWILIO_ACCOUNT_YML \
    "account_sid: AC00000000000000000000000000000000, secret: " TWILIO_TOKEN ", " \
    "from: '+14155550100'"
#define TWILIO_ANSWER_URL "https://tocsin.example.org/api/v1/twilio"

/* Returns the substring between two markers, or an empty string if either is missing. */
struct str text_between(struct str text, struct str open, struct str close);
/* Returns the URL to which a call posts key presses, or NULL if the call offers none. The caller
 * frees the result. */
char *twilio_key_press_url(struct str twiml);
/* Posts a form with a Twilio signature, as described in
 * https://www.twilio.com/docs/usage/security#validating-requests. The fields must be sorted by
 * name. */
struct sim_call *twilio_post(struct sim *s, int node, const char *url, const char *form);
/* Responds to a node's request to a provider. */
void provider_respond(struct sim *s, int node, uint64_t send_id, int status);
