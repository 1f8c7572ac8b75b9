/* job_tree.h - the section `jobs` in the tree of a compose file. Pure.
 *
 * Files are merged with their jobs in that section. Then the jobs join the section `services`, so
 * that the loader and all commands treat them alike. There, the key `triggers` marks a job. A
 * command that prints the tree separates them again.
 */
#ifndef SB_STACK_LOAD_JOB_TREE_H
#define SB_STACK_LOAD_JOB_TREE_H
#include "codec/yaml.h"

/* Moves *entry, at first NULL, through a file's services and then its jobs. Returns false at the
 * end. root may be NULL. */
bool job_tree_next(const struct yaml *root, struct yaml **entry);
/* Moves the jobs behind the services, and removes their section. New nodes live in a. */
void job_tree_join(struct arena *a, struct yaml *root);
/* Undoes job_tree_join, and gives each schedule its long form. */
void job_tree_separate(struct arena *a, struct yaml *root);
/* These two test a service or job of the section `services` after job_tree_join; it may be NULL. A
 * manual job has no schedule. */
bool job_tree_is_job(const struct yaml *entry);
bool job_tree_is_manual(const struct yaml *entry);
#endif
