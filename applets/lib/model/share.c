/* Implements share.h. An empty label counts as absent, so that any client can turn the sharing
 * off. */
#include "applets/lib/model/share.h"
#include "base/id.h"
#include "applets/lib/model/run.h"
#include "applets/lib/model/settings.h"

const char *const share_labels[SHARE_KINDS] = { SHARE_NETWORK_LABEL, SHARE_PID_LABEL,
						SHARE_IPC_LABEL, SHARE_VOLUMES_LABEL };

struct share_texts {
	struct slice of[SHARE_KINDS];
};

static struct share_texts read_share_texts(const struct container_spec *c)
{
	struct settings set;

	if (!c || !c->labels.count)
		return (struct share_texts){ { { NULL, 0 } } };
	set = settings_of_container(c);
	return (struct share_texts){ { slice_of(set.shared_network), slice_of(set.shared_pid),
				       slice_of(set.shared_ipc), slice_of(set.shared_volumes) } };
}

bool share_has_any(const struct container_spec *c)
{
	const struct share_texts texts = read_share_texts(c);

	for (int kind = 0; kind < SHARE_KINDS; kind++) {
		if (texts.of[kind].len)
			return true;
	}
	return false;
}

const char *share_network_owner(const struct container_spec *c)
{
	struct slice name = read_share_texts(c).of[SHARE_NETWORK];

	return name.len ? name.data : NULL;
}

/* Parses "NAME", or for volumes also "NAME:ro" and "NAME:rw". Another ending stays in the name. */
static struct share parse_one_share(struct arena *a, enum share_kind kind, struct slice text)
{
	struct slice mode = text, name = slice_cut(&mode, ':');

	if (kind != SHARE_VOLUMES || !(slice_is(mode, "ro") || slice_is(mode, "rw")))
		return (struct share){ kind, arena_str(a, text), 0 };
	return (struct share){ kind, arena_str(a, name), slice_is(mode, "ro") };
}

struct list share_list(struct arena *a, const struct container_spec *c)
{
	const struct share_texts texts = read_share_texts(c);
	struct share *all = NULL;
	uint32_t count = 0;

	for (enum share_kind kind = 0; kind < SHARE_KINDS; kind++) {
		struct slice rest = texts.of[kind];

		while (rest.len && count < SHARE_GROUP_MAX) {
			struct slice one = slice_cut(&rest, kind == SHARE_VOLUMES ? ',' : '\0');

			all = arena_grow(a, all, count, sizeof(*all));
			all[count++] = parse_one_share(a, kind, one);
		}
	}
	return (struct list){ all, count };
}

bool share_is_of(const struct share *share, const char *service)
{
	return service && slice_is_nocase(slice_of(share->owner), service);
}

bool share_needs_running(const struct list *shares, const char *service)
{
	for (uint32_t i = 0; i < shares->count; i++) {
		const struct share *s = LIST_AT(shares, struct share, i);

		if (s->kind != SHARE_VOLUMES && share_is_of(s, service))
			return true;
	}
	return false;
}

/* Returns what the engines refuse for a container in the network of another, or NULL. */
static const char *find_network_setting(struct arena *a, const struct service_spec *spec)
{
	const struct container_spec *c = spec->task_template.container_spec;

	if (spec->task_template.networks.count)
		return "networks";
	if (spec->endpoint_spec && spec->endpoint_spec->ports.count)
		return "published ports";
	if (run_get(a, &c->labels, RUN_EXPOSE).count)
		return "exposed ports";
	if (slice_of(c->hostname).len)
		return "a hostname";
	if (c->dns_config && c->dns_config->nameservers.count)
		return "DNS servers";
	return c->hosts.count ? "extra hosts" : NULL;
}

int share_check(struct arena *a, const struct service_spec *spec, struct errmsg *msg)
{
	const struct container_spec *c = spec->task_template.container_spec;
	const struct list all = share_list(a, c);
	const char *owner = share_network_owner(c);

	if (all.count == SHARE_GROUP_MAX)
		return errmsg_set(msg, ERR_INVALID, "label %s: at most %d services run together",
				  SHARE_VOLUMES_LABEL, SHARE_GROUP_MAX);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct share *s = LIST_AT(&all, struct share, i);

		if ((s->kind == SHARE_PID || s->kind == SHARE_IPC) &&
		    run_get(a, &c->labels, s->kind == SHARE_PID ? RUN_PID : RUN_IPC).count)
			return errmsg_set(msg, ERR_INVALID,
					  "label %s cannot be combined with the "
					  "option --%s",
					  share_labels[s->kind],
					  s->kind == SHARE_PID ? "pid" : "ipc");
		if (!name_is_valid(slice_of(s->owner)))
			return errmsg_set(msg, ERR_INVALID, "label %s: \"%.*s\" is not %s",
					  share_labels[s->kind], SLICE_SHOWN(slice_of(s->owner)),
					  s->kind == SHARE_VOLUMES ? "SERVICE or SERVICE:ro" :
								     "the name of a service");
	}
	if (owner && find_network_setting(a, spec))
		return errmsg_set(msg, ERR_INVALID,
				  "a service in the network of %s cannot have %s of its own: "
				  "move that setting to %s",
				  owner, find_network_setting(a, spec), owner);
	return 0;
}
