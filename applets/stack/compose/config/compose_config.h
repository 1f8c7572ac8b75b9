/* compose_config.h - what `compose config` makes of a project's merged files. Pure.
 *
 * All nodes live in the command's arena.
 *
 * docs/reference/projects.md has the rules that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_CONFIG_COMPOSE_CONFIG_H
#define SB_APPLETS_STACK_COMPOSE_CONFIG_COMPOSE_CONFIG_H
#include "applets/stack/compose/project/project.h"
#include "codec/yaml.h"

enum config_format { FORMAT_YAML, FORMAT_JSON };

/* Rewrites the tree in Compose's canonical form: sorted keys, long forms, absolute paths, and the
 * names of networks and volumes. The result loads to the same project. */
void canonical_apply(const struct project *p, struct yaml *root);

/* Appends the variables that the project's tree uses: a table, unless --format is given. */
void variables_write(const struct project *p, struct buf *out);
/* Appends NAME=VALUE for each variable that the files could use, sorted by name. */
void variables_write_environment(const struct project *p, struct buf *out);
#endif
