/* config.h - writes what several compose files say together. Pure. */
#ifndef SB_STACK_CONFIG_H
#define SB_STACK_CONFIG_H
#include "base/buf.h"
#include "codec/yaml.h"

enum config_style {
	CONFIG_VARIABLES = 1,	/* the tree was not interpolated */
	CONFIG_COMPOSE = 2,	/* Compose's layout: few quotes, "null", and "- key: value" */
};

/* Appends the tree (struct stack's) as a compose file, which loads to the same stack.
 * style: of enum config_style. */
void config_write(const struct yaml *root, int style, struct buf *out);
#endif
