#include "common/core/template/defaults/defaults.h"

/* ccache notices a change to an embedded file only because this comment mentions __TIME__. */
static const unsigned char shared_tmpl[] = {
#embed "shared.tmpl" suffix(, )
    0};
static const unsigned char page_tmpl[] = {
#embed "page.tmpl" suffix(, )
    0};
static const unsigned char digest_tmpl[] = {
#embed "digest.tmpl" suffix(, )
    0};
static const unsigned char phone_tmpl[] = {
#embed "phone.tmpl" suffix(, )
    0};
static const unsigned char body_tmpl[] = {
#embed "body.tmpl" suffix(, )
    0};
static const unsigned char chat_tmpl[] = {
#embed "chat.tmpl" suffix(, )
    0};
static const unsigned char push_tmpl[] = {
#embed "push.tmpl" suffix(, )
    0};
static const unsigned char email_tmpl[] = {
#embed "email.tmpl" suffix(, )
    0};
static const unsigned char incident_services_tmpl[] = {
#embed "incident_services.tmpl" suffix(, )
    0};

#define ROW(name) {#name ".tmpl", (const char *)name##_tmpl}

const struct default_template_file default_template_files[] = {
    ROW(shared), ROW(page),  ROW(digest),
    ROW(phone),  ROW(body),  ROW(chat),
    ROW(push),   ROW(email), ROW(incident_services),
    {0}};
