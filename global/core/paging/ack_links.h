/* The links in pages: where they lead, and what their key allows. */
#pragma once

#include "global/core/node/node.h"

struct incident;
struct person;

/* Where people find the web page: `web_url`, which names all nodes, or else this node. */
struct str link_base(const struct global *g);
/* The incident's page. With a person it has the key that lets them act there without a login: only
 * for messages that go to them alone. */
struct str link_url(const struct global *g, const struct incident *i, const struct person *to,
                    struct arena *a);

/* The key in a request; "": none. */
struct str link_key(const struct engine_request *r);
/* Whether it holds for the incident: *ret is then the same request by the person whom it names, and
 * g->by_link is set. Else it has been answered, in words for whoever holds the phone. */
bool link_admits(struct global *g, const struct engine_request *r, struct str incident,
                 struct engine_request *ret, struct out *out);
/* What is written with an act: it says so when it was done by link. */
struct str link_comment(const struct global *g, struct str comment, struct out *out);
