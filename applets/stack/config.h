/* config.h - writes what several compose files say together. Pure. */
#ifndef SB_STACK_CONFIG_H
#define SB_STACK_CONFIG_H
#include "base/buf.h"
#include "codec/yaml.h"

/* Appends the tree (struct stack's) as a compose file, which loads to the same stack.
 * has_variables: the tree was not interpolated. */
void config_write(const struct yaml *root, int has_variables, struct buf *out);
#endif
