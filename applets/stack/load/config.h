/* config.h - writes what several compose files say together. Pure. */
#ifndef SB_STACK_CONFIG_H
#define SB_STACK_CONFIG_H
#include "base/buf.h"
#include "codec/yaml.h"

/* In a pre_start step: lists the keys that it does not inherit, where tags cannot be written. */
#define CONFIG_NOT_INHERITED "x-not-inherited"

enum config_style {
	CONFIG_VARIABLES = 1,	/* the tree was not interpolated */
	CONFIG_COMPOSE = 2,	/* Compose's layout: few quotes, "null", and "- key: value" */
};

/* Appends the tree (struct stack's) as a compose file, which loads to the same stack.
 * style: of enum config_style. */
void config_write(const struct yaml *root, int style, struct buf *out);
/* Removes the values with `!reset` from the pre_start steps, for a format that has no tags. */
void config_remove_step_tags(const struct yaml *root);
#endif
