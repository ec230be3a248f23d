/* The links in pages: where they lead, and what their key allows. */
#pragma once

#include "common/base/str.h"

struct ack_links;
struct arena;
struct engine_request;
struct global;
struct incident;
struct out;
struct person;

struct ack_links *ack_links_new(void);
void ack_links_free(struct global *g);

/* Where people find the web page: `web_url`, which names all nodes, or else this node. */
struct str link_base(const struct global *g);
/* The incident's page. With a person it has the key that lets them act there without a login: only
 * for messages that go to them alone. */
struct str link_url(const struct global *g, const struct incident *i, const struct person *to,
                    struct arena *a);

/* The key in a request; "": none. */
struct str link_key(const struct engine_request *r);
/* Whether it holds for the incident: *ret is then the same request by the person whom it names, and
 * link_is_used returns true. Else it has been answered, in words for whoever holds the phone. */
bool link_admits(struct global *g, const struct engine_request *r, struct str incident,
                 struct engine_request *ret, struct out *out);
/* Call it at the start of every request to the web listener. */
void link_reset(struct global *g);
/* Returns whether link_admits has admitted the current request. */
bool link_is_used(const struct global *g);
/* What is written with an act: it says so when it was done by link. */
struct str link_comment(const struct global *g, struct str comment, struct out *out);
