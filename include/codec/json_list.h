/* json_list.h - parses a JSON array of any length. Pure. */
#ifndef SB_CODEC_JSON_LIST_H
#define SB_CODEC_JSON_LIST_H
#include "codec/json.h"

/* As json_parse, but the limits hold for each element of an outermost array by itself. */
[[nodiscard]] int json_list_parse(struct arena *a, struct slice text, const struct json **root,
				  struct errmsg *msg);
#endif
