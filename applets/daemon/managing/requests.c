/* The rules of the manager's API that hold without a running manager. See managing.h. */
#include <stdio.h>
#include "applets/daemon/managing/managing.h"
#include "applets/manager/router/router.h"
#include "applets/lib/model/version.h"

int managing_serves(struct slice method, struct slice target)
{
	return api_serves_client(method, target);
}

bool managing_adds_engine(struct arena *a, struct slice method, struct slice target,
			  struct slice *asked)
{
	return api_adds_engine(a, method, target, asked);
}

enum api_outcome managing_request(const struct manager_config *node, struct api_context *context,
				  const struct event_request *ev)
{
	struct api api;

	api_init(&api, node);
	enum api_outcome outcome = api_request(&api, context, ev);

	api_done(&api);
	return outcome;
}

void managing_error(struct effects *fx, uint64_t id, int status, const char *why)
{
	api_error(fx, address_here(id), status, "%s", why);
}

void daemon_refuse(struct api_server *server, uint64_t id, int status, const char *why)
{
	const struct effect_reply *x;
	struct effects fx;

	effects_init(&fx);
	managing_error(&fx, id, status, why);
	x = &fx.items[0].reply;
	api_server_reply(server, id,
			 &(struct http_reply){
				 .status = x->status, .content_type = x->type, .body = x->body });
	effects_done(&fx);
}

struct slice clients_headers(int engines)
{
	static char headers[256];

	snprintf(headers, sizeof(headers),
		 "Api-Version: 1.%d\r\nDocker-Experimental: false\r\nOstype: linux\r\n"
		 "Server: Docker/swarmbox-%.99s (linux)\r\n",
		 api_version_minor(engines), version_text);
	return slice_of(headers);
}

void clients_versions(struct api_server *server, const struct effect_engine_versions *x)
{
	api_server_engine_versions(server, x->lowest, x->highest);
	(void)clients_headers(x->highest); /* updates the server's slice in place */
}
