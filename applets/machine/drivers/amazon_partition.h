/* amazon_partition.h - the domains of Amazon's endpoints in each region. Pure. */
#ifndef SB_MACHINE_AMAZON_PARTITION_H
#define SB_MACHINE_AMAZON_PARTITION_H

struct amazon_partition {
	const char *prefix; /* of its regions' names */
	const char *domain;
	const char *dual_stack_domain; /* or NULL */
};

/* Returns the region's partition. NULL: the text cannot be a region's name, which becomes a part of
 * a host's name and of a header. */
const struct amazon_partition *amazon_partition_find(const char *region);
#endif
