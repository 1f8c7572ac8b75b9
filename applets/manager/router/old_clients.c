/* Implements old_clients.h. */
#include "applets/manager/router/old_clients.h"
#include "applets/lib/cli/words.h"
#include "applets/lib/model/level.h"
#include "applets/lib/model/version.h"

/* The routes that only our own commands use, and that change between releases. All other routes
 * stay open: clients of any level need them, or the manual documents them. */
#define OWN_CHANGES \
	"/swarm/batch /swarm/projects/{} /swarm/projects/{}/files /swarm/volumes/{}/copy " \
	"/swarm/volumes/{}/discard /swarm/act/{} /swarm/logins /swarm/logins/{} /swarm/people/{}"
#define OWN_READS "/swarm/view /swarm/usage/{} /swarm/changes /swarm/logins"

/* Returns false for a request that the manager's own daemon has made, as for the web page. */
static bool is_from_client(const struct author *author)
{
	switch (author->via) {
	case AUTHOR_USER:
	case AUTHOR_CONTAINER:
	case AUTHOR_CERTIFICATE:
	case AUTHOR_TCP:
		return true;
	case AUTHOR_UNKNOWN:
	case AUTHOR_LOGIN:
	case AUTHOR_TOKEN:
	case AUTHOR_NODE:
	case AUTHOR_SWARM:
		break;
	}
	return false;
}

int old_clients_check_level(struct call *c, const char *pattern)
{
	const char *own = slice_is(c->request->method, "GET") ? OWN_READS : OWN_CHANGES;

	if (c->author.level >= LEVEL_OLDEST || !is_from_client(&c->author))
		return 0;
	if (!words_have(own, slice_of(pattern)))
		return 0;
	fail(c, 400,
	     "this client is too old for the swarm: install swarmbox %.40s on its computer, and "
	     "run the command again",
	     version_text);
	return -1;
}
