/* Implements the `auth_proxy` section of web.config.file. A reverse proxy authenticates users and
 * passes the user name in a request header.
 *
 *     auth_proxy: {networks: [10.0.0.5, fd00::/64, unix], user_header: X-Forwarded-User,
 *                  logout_url: /oauth2/sign_out}
 *
 * The header is trusted only on connections from the listed networks, and on Unix sockets if `unix`
 * is listed. On other connections it is ignored and the request is authenticated as usual, so that
 * alerts are not rejected if a sender forwards the header by accident. A client certificate on a
 * proxy connection identifies the proxy, not the user. */
#pragma once

#include "common/io/sys/ip_networks.h"

#define WEB_PROXY_USER_BYTES_MAX 128 /* Same limit as for the user name in an acknowledgement. */

struct web_proxy {
    const struct network *networks; /* Allocated in the configuration file's arena. */
    size_t networks_n;
    bool unix_sockets;
    const char *user_header; /* NULL if no proxy is configured. */
    struct str logout_url;   /* The proxy's logout page. Empty if not configured. */
};

struct config_loader;
struct http_request;
struct yaml_node;
void web_proxy_load(struct config_loader *l, const struct yaml_node *n, struct web_proxy *ret);

/* Returns true if the request came from a trusted proxy. */
bool web_proxy_is_trusted_peer(const struct web_proxy *p, const struct http_request *req);

enum web_proxy_user {
    WEB_PROXY_NO_USER, /* The header is missing or empty. */
    WEB_PROXY_IGNORED, /* The header is set, but the client is not a trusted proxy. */
    WEB_PROXY_NAMED,
    WEB_PROXY_BAD, /* The proxy sent an invalid header. *ret_why has the reason. */
};
/* Extracts the user name from the proxy's header. Sets *ret, which points into the request, only if
 * the result is WEB_PROXY_NAMED. */
enum web_proxy_user web_proxy_user(const struct web_proxy *p, const struct http_request *req,
                                   struct str *ret, const char **ret_why);
