/* Identifies the user of a web request, and implements the login status and logout endpoints. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/io/server/http_server.h"

struct daemon;

#define LOGIN_PATH "/api/tocsin/v1/login"
#define LOGOUT_PATH "/api/tocsin/v1/logout"

struct principal login_principal(const struct daemon *d, const struct http_request *req);

/* Writes the login status, for example {"v":1,"user":"ann","by":"password","logout_url":""}. `by`
 * is "password", "certificate" or "proxy", or "" if the user is not logged in. */
void login_json(const struct daemon *d, const struct http_request *req, struct buf *b);

/* A browser keeps a basic authentication password until it is closed or the server accepts a
 * different one. To log out, the browser therefore authenticates to LOGOUT_PATH as LOGOUT_USER,
 * which has no other permissions. The request is a POST, so other sites cannot trigger it. With the
 * query LOGOUT_CHECK, the endpoint does not ask for a password and only reports whether the browser
 * has dropped its credentials, as {"v":1,"over":true}. */
#define LOGOUT_USER "logged-out"
#define LOGOUT_CHECK "check"
bool login_is_logout_user(const struct http_request *req);
void login_logout_json(const struct http_request *req, struct buf *b);
