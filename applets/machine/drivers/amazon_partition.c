/* Implements amazon_partition.h, after botocore's data/partitions.json. */
#include "applets/machine/drivers/amazon_partition.h"

#include <string.h>

#include "base/slice.h"

const struct amazon_partition *amazon_partition_find(const char *region)
{
	static const struct amazon_partition partitions[] = {
		{ "cn-", "amazonaws.com.cn", nullptr },
		{ "eusc-", "amazonaws.eu", "api.amazonwebservices.eu" },
		{ "eu-isoe-", "cloud.adc-e.uk", "api.cloud-aws.adc-e.uk" },
		{ "us-iso-", "c2s.ic.gov", "api.aws.ic.gov" },
		{ "us-isob-", "sc2s.sgov.gov", "api.aws.scloud" },
		{ "us-isof-", "csp.hci.ic.gov", "api.aws.hci.ic.gov" },
		{ "", "amazonaws.com", "api.aws" }, /* all others, with GovCloud */
	};
	const struct amazon_partition *p = partitions;

	if (!*region || region[strspn(region, "abcdefghijklmnopqrstuvwxyz0123456789-")])
		return nullptr;
	while (!slice_has_prefix(slice_of(region), p->prefix))
		p++;
	return p;
}
