/* Bans libc functions that are easy to misuse, so that calling one is a compile error. The build
 * includes this header in every C file. */
#pragma once

#ifndef __cplusplus
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#pragma GCC poison strcpy strcat sprintf vsprintf strtok strncpy strncat atoi atol atof gmtime \
    localtime ctime asctime gets
#endif
