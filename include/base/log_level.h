/* log_level.h - the importance and the kind of a log line, for steps and for io/log.h. Pure. */
#ifndef SB_BASE_LOG_LEVEL_H
#define SB_BASE_LOG_LEVEL_H
#include <stdint.h>

enum log_level { LOG_ERROR, LOG_WARNING, LOG_INFO, LOG_DEBUG };

/* The kind of the lines that must all be written. */
#define LOG_KIND_UNLIMITED UINT64_MAX

/* Returns a number that identifies the format of log lines. */
uint64_t effects_log_kind(const char *format);
#endif
