/* amazon_partition.h - the domains of Amazon's endpoints in each region. Pure. */
#ifndef SB_MACHINE_AMAZON_PARTITION_H
#define SB_MACHINE_AMAZON_PARTITION_H

struct amazon_partition {
	const char *prefix; /* the prefix of its regions' names */
	const char *domain;
	const char *dual_stack_domain; /* or NULL */
};

/* Returns the region's partition, or NULL if the text is not a valid region name. The name is
 * checked because it becomes part of a host name and of a header. */
const struct amazon_partition *amazon_partition_find(const char *region);
#endif
