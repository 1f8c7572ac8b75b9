/* Implements unload.h. A setting without a rule stays in the spec, so the plan can name it: also a
 * setting of a later API. */
#include "applets/stack/import/unload.h"
#include <string.h>

#include "base/ascii.h"
#include "base/id.h"
#include "base/timefmt.h"

/*
 * A rule is FROM:TO:HOW and a blank. FROM is a path in the API's object, TO a path in the file.
 * TO is FROM in snake case if it is empty, "." is the current mapping, and "-" drops the value.
 * HOW "{" applies the rules up to "}" to an object, or to each element of an array. The rules are
 * one text, because pointers would double their size.
 */
enum how {
	AS_TIME = 't', AS_NANO = 'n', AS_BYTES = 'b', AS_OCTAL = 'o', AS_HOSTS = 'h',
	AS_FAMILY = 'f',	/* the address for all of that family */
	AS_KEY = 'k',		/* names its element: the list becomes a mapping */
	/* These also declare the name at the file's top level: */
	AS_SOURCE = 'v', AS_SECRET = 's', AS_CONFIG = 'c', AS_NETWORK = 'a',
};

#define AMOUNTS "NanoCPUs:cpus:n MemoryBytes:memory:b "
#define UPDATE "{ Parallelism Delay::t FailureAction Monitor::t MaxFailureRatio Order } "
#define PAYLOAD_FILE "File:.:{ Name:target UID GID Mode::o } } "

static const char service_rules[] =
	"Name:- TaskTemplate:.:{ ForceUpdate:- Runtime:- "
	  "ContainerSpec:.:{ Image Command:entrypoint Args:command Env:environment Labels Hostname "
	    "Dir:working_dir User Groups:group_add Init TTY OpenStdin:stdin_open ReadOnly "
	    "StopSignal StopGracePeriod::t Hosts:extra_hosts:h Isolation:- Sysctls "
	    "CapabilityAdd:cap_add CapabilityDrop:cap_drop OomScoreAdj "
	    "Ulimits::{ Name::k Soft Hard } "
	    "DNSConfig:.:{ Nameservers:dns Search:dns_search Options:dns_opt } "
	    "Healthcheck::{ Test Interval::t Timeout::t StartPeriod::t "
	      "StartInterval::t Retries } "
	    "Mounts:volumes:{ Type Source::v Target ReadOnly Consistency "
	      "BindOptions:bind:{ Propagation } VolumeOptions:volume:{ NoCopy:nocopy Subpath } "
	      "TmpfsOptions:tmpfs:{ SizeBytes:size Mode::o } } "
	    "Secrets::{ SecretID:- SecretName:source:s " PAYLOAD_FILE
	    "Configs::{ ConfigID:- ConfigName:source:c " PAYLOAD_FILE "} "
	  "Networks::{ Target::a Aliases DriverOpts } "
	  "LogDriver:logging:{ Name:driver Options } "
	  ":deploy:{ "
	    "Resources::{ Limits::{ " AMOUNTS "Pids } Reservations::{ " AMOUNTS
	      "GenericResources::{ DiscreteResourceSpec::{ Kind Value } } } } "
	    "RestartPolicy::{ Condition Delay::t MaxAttempts Window::t } "
	    "Placement::{ Constraints MaxReplicas:max_replicas_per_node Platforms:- "
	      "Preferences::{ Spread.SpreadDescriptor:spread } } } } "
	":deploy:{ Mode:.:{ Replicated.Replicas:replicas ReplicatedJob.TotalCompletions:replicas } "
	  "Labels EndpointSpec.Mode:endpoint_mode UpdateConfig::" UPDATE "RollbackConfig::" UPDATE
	"} "
	"EndpointSpec.Ports:ports:{ TargetPort:target PublishedPort:published Protocol "
	  "PublishMode:mode HostIP:host_ip HostFamily:host_ip:f } ";

static const char volume_rules[] =
	"Source:name VolumeOptions:.:{ Labels DriverConfig:.:{ Name:driver Options:driver_opts } }";

struct converter {
	struct arena *arena;
	struct tree *file;
	const char *service;
	unsigned volume_count;
};

static struct slice apply_rules(struct converter *c, struct slice rules, struct tree *from,
				struct tree *to);

struct tree *unload_member(struct arena *a, struct tree *parent, const char *key)
{
	struct tree **at = &parent->first;

	while (*at && !(key && strcmp((*at)->key, key) == 0))
		at = &(*at)->next;
	if (!*at) {
		*at = tree_new(a);
		(*at)->key = key ? key : "";
	}
	return *at;
}

/* "MaxFailureRatio" -> "max_failure_ratio" or "max-failure-ratio". */
static const char *snake_case(struct arena *a, const char *name, char divider)
{
	char *text = arena_new(a, 2 * strlen(name) + 1), *end = text;

	for (; *name; name++) {
		*end++ = ascii_lower(*name);
		if (name[0] >= 'a' && name[1] && name[1] < 'a')
			*end++ = divider;
	}
	return text;
}

static struct tree *declare_in(struct converter *c, const char *section, const char *key)
{
	return unload_member(c->arena, unload_member(c->arena, c->file, section), key);
}

/* ["ADDRESS NAME..."] -> ["NAME:ADDRESS"...] */
static void convert_hosts(struct arena *a, struct tree *list)
{
	struct tree *line = list->first;

	for (list->first = NULL; line; line = line->next) {
		struct slice names = slice_of(line->text), address = slice_cut(&names, ' ');

		while (names.len)
			tree_set_text(a, unload_member(a, list, NULL), "",
				arena_printf(a, "%s:%s", arena_str(a, slice_cut(&names, ' ')),
					     arena_str(a, address)));
	}
}

/* Converts value, the copy of a member of `from`, for the mapping `to`. */
static void convert_for_file(struct converter *c, enum how how, struct tree *value,
			    struct tree *from, struct tree *to)
{
	struct arena *a = c->arena;
	const char *text = tree_text(value, "");
	intmax_t n = tree_number(value, "");

	if (how == AS_TIME) {
		char *duration = arena_new(a, TIME_TEXT_MAX);

		duration_format(n, duration);
		value->text = duration;
	} else if (how == AS_NANO) {
		value->text = arena_printf(a, "%jd.%03jd", n / 1000000000, n / 1000000 % 1000);
	} else if (how == AS_BYTES && n % (1 << 20) == 0) {
		value->text = arena_printf(a, "%jdM", n >> 20);
	} else if (how == AS_OCTAL) {
		value->text = arena_printf(a, "0%o", (unsigned)n);
	} else if (how == AS_FAMILY) {
		value->text = strcmp(text, "ipv4") == 0 ? "0.0.0.0" : "::";
	} else if (how == AS_HOSTS) {
		convert_hosts(a, value);
	} else if (how == AS_SOURCE && strcmp(tree_text(to, "type"), "volume") == 0) {
		/* A name with a template cannot be a key. */
		value->text = name_is_valid(slice_of(text)) ? text :
			arena_printf(a, "%s.%u", c->service, ++c->volume_count);
		apply_rules(c, SLICE(volume_rules), from, declare_in(c, "volumes", value->text));
	}
	if (how == AS_NETWORK || how == AS_SECRET || how == AS_CONFIG)
		tree_set_bool(a, declare_in(c, how == AS_NETWORK ? "networks" :
			how == AS_SECRET ? "secrets" : "configs", text), "external", 1);
	if (how == AS_NETWORK || how == AS_KEY) {
		to->key = text;
		value->type = JSON_NULL;
	}
}

/* Applies the rules up to "}" to an object, or to each element. Returns the rules after "}". */
static struct slice apply_group(struct converter *c, struct slice rules, struct tree *from,
				struct tree *to)
{
	if (!from || from->type != JSON_ARRAY)
		return apply_rules(c, rules, from, to);
	for (struct tree *e = from->first; e; e = e->next) {
		struct tree *item = unload_member(c->arena, to, NULL);

		apply_rules(c, rules, e, item);
		if (!*item->key)
			to->type = JSON_ARRAY;
	}
	return apply_rules(c, rules, NULL, tree_new(c->arena));
}

/* The recursion is as deep as the rules. from may be NULL. */
static struct slice apply_rules(struct converter *c, struct slice rules, struct tree *from,
				struct tree *to)
{
	struct arena *a = c->arena;

	for (;;) {
		struct slice rule = slice_cut(&rules, ' ');
		const char *part[3], *key;
		struct tree *found, value;

		if (rule.len <= 1)
			return rules;
		for (int i = 0; i < 3; i++)
			part[i] = arena_str(a, slice_cut(&rule, ':'));
		key = *part[1] ? part[1] : snake_case(a, part[0], '_');
		found = (struct tree *)tree_find(from, part[0]);
		if (*part[2] == '{') {
			struct tree *inner = *key == '.' ? to : unload_member(a, to, key);

			rules = apply_group(c, rules, found, inner);
			if (!inner->first)
				tree_remove(to, key);
		} else if (found) {
			value = *found;
			convert_for_file(c, (enum how)*part[2], &value, from, to);
			tree_remove(from, part[0]);
			if (*key != '-' && value.type != JSON_NULL &&
			    (value.first || value.type == JSON_BOOL || (value.text && *value.text)))
				tree_set(a, to, key, &value);
		}
	}
}

/* With a service's name, removes what every deploy adds: the stack's labels, and this alias. With
 * NULL, removes null, false, "" and empty objects. json_parse has limited the depth. */
static void prune_spec(struct tree *t, const char *name)
{
	for (struct tree **at = &t->first, *n = *at; n; n = *at) {
		prune_spec(n, name);
		if (!name ? !n->first && !n->truth && !(n->text && *n->text) :
		    n->key ? strstr(n->key, "com.docker.stack.") == n->key :
		    t->key && strcmp(t->key, "Aliases") == 0 && strcmp(tree_text(n, ""), name) == 0)
			*at = n->next;
		else
			at = &n->next;
	}
}

void unload_service(struct arena *a, struct tree *file, const char *name, struct tree *spec)
{
	struct converter c = { a, file, name, 0 };
	/* Two services with one name must not merge: the loader then refuses the file. */
	struct tree *service = declare_in(&c, "services", NULL);
	const struct tree *modes = tree_find(spec, "Mode");
	struct tree *mode = modes && modes->type == JSON_OBJECT ? modes->first : NULL;

	service->key = name;
	/* A compose file runs all replicas of a job at the same time. */
	if (tree_number(mode, "MaxConcurrent") == tree_number(mode, "TotalCompletions"))
		tree_remove(mode, "MaxConcurrent");
	prune_spec(spec, name);
	apply_rules(&c, SLICE(service_rules), spec, service);
	if (mode)
		tree_set_text(a, service, "deploy.mode", snake_case(a, mode->key, '-'));
	prune_spec(spec, NULL);
}
