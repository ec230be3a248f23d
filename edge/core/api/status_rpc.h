/* Alertmanager's experimental status.v3.StatusService, over the Connect protocol with JSON or
 * protobuf. gRPC and gRPC-Web are not supported. */
#pragma once

#include "common/core/api/api_v2_common.h"

#define CONNECT_STATUS_PATH "/api/status.v3.StatusService/GetStatus"

void connect_status_reply(const struct engine_request *r, const struct api_status *s,
                          struct out *out);
