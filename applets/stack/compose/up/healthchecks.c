/* Implements healthchecks.h. */
#include "applets/stack/compose/up/healthchecks.h"
#include "codec/yaml.h"

/* The spec cannot distinguish a missing key from 0s, so this reads the file's tree. */
int healthchecks_check_periods(const struct project *p, const struct declared_service *d,
			       struct errmsg *msg)
{
	const struct yaml *service = yaml_get(yaml_get(p->stack.tree, "services"), d->details->key);
	const struct yaml *check = yaml_get(service, "healthcheck");

	if (yaml_is_null(yaml_get(check, "start_interval")) ||
	    !yaml_is_null(yaml_get(check, "start_period")))
		return 0;
	return errmsg_set(msg, ERR_INVALID,
			  "%s: healthcheck.start_interval requires healthcheck.start_period to be "
			  "set",
			  d->details->place);
}

/* Returns true if the service surely has no health check; an image that only other nodes have may
 * include one. Podman reports an image's check outside of "Config". */
static bool is_check_missing(const struct declared_service *d)
{
	const struct health_config *own = d->container->healthcheck;
	const struct json *config = json_get(d->image, "Config");
	const struct json *brought =
		json_get(json_get(config, "Healthcheck") ? config : d->image, "Healthcheck");
	const struct slice test = own && own->test.count ?
					  slice_of(own->test.items[0]) :
					  json_string(json_first(json_get(brought, "Test")));

	return test.len ? slice_is(test, "NONE") : config != NULL;
}

int healthchecks_require(const struct project *p, const struct declared_service *d, int is_optional,
			 struct errmsg *msg)
{
	const struct replicated_mode *mode = d->spec->mode.replicated;

	if (mode && mode->replicas && !*mode->replicas)
		return 0;
	if (!is_check_missing(d))
		return 0;
	if (is_optional) {
		cli_printf(p->cli, CLI_ERR,
			   "warning: optional dependency %s has no healthcheck configured\n",
			   d->details->key);
		return 0;
	}
	return errmsg_set(msg, ERR_INVALID,
			  "%s has no healthcheck configured, which service_healthy needs: add one, "
			  "or depend on service_started",
			  d->details->key);
}
