/* Prints the output of "tocsinctl oncall --me". */
#pragma once

#define MY_SHIFTS_PATH "/api/v1/shifts"

struct json_object;

void my_shifts_print(struct json_object *response);
