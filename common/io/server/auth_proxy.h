/* `auth_proxy` of the web.config.file: a proxy in front has logged people in, and names them in a
 * header.
 *
 *     auth_proxy: {networks: [10.0.0.5, fd00::/64, unix], user_header: X-Forwarded-User,
 *                  logout_url: /oauth2/sign_out}
 *
 * The header counts only on a connection from one of the networks, or with `unix` by a Unix socket.
 * From elsewhere it means nothing, and the request is whoever else's it is: what a sender of alerts
 * passes on by accident must not keep the alerts out. A certificate on the proxy's connections is
 * the proxy's own. */
#pragma once

#include "common/io/sys/ip_networks.h"

#define WEB_PROXY_USER_BYTES_MAX 128 /* as long as an ack's */

struct web_proxy {
    const struct network *networks; /* in the arena of the file */
    size_t networks_n;
    bool unix_sockets;
    const char *user_header; /* NULL: there is no proxy */
    struct str logout_url;   /* where its users log out; empty: not known */
};

struct config_loader;
struct http_request;
struct yaml_node;
void web_proxy_load(struct config_loader *l, const struct yaml_node *n, struct web_proxy *ret);

/* Whether the request came by the proxy. */
bool web_proxy_sent(const struct web_proxy *p, const struct http_request *req);

enum web_proxy_user {
    WEB_PROXY_NOBODY,  /* the proxy names nobody, or did not send it */
    WEB_PROXY_IGNORED, /* there is a name, but not by the proxy */
    WEB_PROXY_NAMED,
    WEB_PROXY_BAD, /* *ret_why says what is wrong with what the proxy has sent */
};
/* *ret is lent by the request; set when there is one good name. */
enum web_proxy_user web_proxy_user(const struct web_proxy *p, const struct http_request *req,
                                   struct str *ret, const char **ret_why);
