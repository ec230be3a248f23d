/* Prints the result of a simulation for people. */
#pragma once

struct json_object;

/* Takes the JSON form, so that the output is the same for files and for a running node. */
void simulate_print(struct json_object *result);
