/* Who asks over the web listener; how people see that, and how they log out. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/io/server/http_server.h"

struct daemon;

#define LOGIN_PATH "/api/tocsin/v1/login"
#define LOGOUT_PATH "/api/tocsin/v1/logout"

struct principal login_principal(const struct daemon *d, const struct http_request *req);

/* {"v":1,"user":"ann","by":"password","logout_url":""}: by is password, certificate or proxy, and
 * "" for nobody. */
void login_json(const struct daemon *d, const struct http_request *req, struct buf *b);

/* Browsers keep a password until they are closed, or until another one has been accepted in its
 * place. So LOGOUT_PATH accepts LOGOUT_USER, who may do nothing else. It is a POST, which no page
 * of another site can send. With the query LOGOUT_CHECK it asks for no password, and only says
 * whether the browser has forgotten: {"v":1,"over":true}. */
#define LOGOUT_USER "logged-out"
#define LOGOUT_CHECK "check"
bool login_is_over(const struct http_request *req);
void login_over_json(const struct http_request *req, struct buf *b);
