/* Identifies the user of a web request from its password, certificate or proxy header, and
 * implements the logout for basic authentication. */
#pragma once

#include "common/core/access/endpoint.h"
#include "common/io/server/http_server.h"

struct daemon;

struct principal login_principal(const struct daemon *d, const struct http_request *req);

/* A browser keeps a basic authentication password until it is closed or the server accepts a
 * different one. To log out, the browser therefore authenticates to LOGOUT_PATH as LOGOUT_USER,
 * which has no other permissions. The request is a POST, so other sites cannot trigger it. With the
 * query LOGOUT_CHECK, the endpoint does not ask for a password and only reports whether the browser
 * has dropped its credentials, as {"v":1,"over":true}. */
#define LOGOUT_CHECK "check"
bool login_is_logout_user(const struct http_request *req);
void login_logout_json(const struct http_request *req, struct buf *b);
/* Returns a sender's key from an Authorization header. For basic authentication, the key is the
 * password, or the user name if there is no password. The result may point into `b`. */
struct str login_sender_key(struct str header, struct buf *b);
