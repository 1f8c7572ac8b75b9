/* Implements images.h. The two stores differ as Docker's do: containerd's gives an image an id of
 * its own, shows a digest for each name, and forgets an image whose last name a build takes. */
#include "images.h"
#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "applets/lib/engine/own_tags.h"
#include "docker/reference.h"
#include "http/url.h"
#include "applets/lib/model/session.h"
#include "scenario.h"

#define ID_FORMAT     "sha256:%012x%020x%016x%016x"
#define DIGEST_FORMAT "sha256:%012x%052x" /* of a version, and 0 */

enum {
	APP_REGISTRY = 5,
	APP_LOCAL = 6,
	APP_NEVER = 7, /* pulling this image fails while there are faults */
	APPS = 8,
	BUILT = 100, /* added to the version of a built image, so that no registry has it */
	NAMES_MAX = 8,
	NAME_SIZE = 128,
	SILENT_S = 30,
};

struct stored_image {
	struct stored_image *next;
	int app, version;
	int is_broken, is_pulled;
	char id[OWN_TAG_SIZE], config[OWN_TAG_SIZE];
	char names[NAMES_MAX][NAME_SIZE]; /* "": free */
};

struct image_store {
	struct stored_image *images;
	int is_containerd, has_users;
	unsigned apps; /* a bit for each app that the store has ever had */
};

static int app_of_name(struct slice name)
{
	if (name.len < 4 || !slice_has_prefix(name, "app") || name.data[3] < '0' ||
	    name.data[3] >= '0' + APPS)
		return -1;
	return name.data[3] - '0';
}

static char *place_of_name(struct stored_image *image, const char *name)
{
	for (int i = 0; i < NAMES_MAX; i++) {
		if (strcmp(image->names[i], name) == 0)
			return image->names[i];
	}
	return NULL;
}

static int count_image_names(const struct stored_image *image)
{
	int count = 0;

	for (int i = 0; i < NAMES_MAX; i++)
		count += image->names[i][0] != '\0';
	return count;
}

/* Returns the version whose digest ends the name, or 0. */
static int version_in_name(struct slice name)
{
	char digest[OWN_TAG_SIZE];

	for (int version = 1; version < BUILT && slice_find(name, '@') < name.len; version++) {
		snprintf(digest, sizeof(digest), "@" DIGEST_FORMAT, version, 0);
		if (slice_is(slice_skip(name, slice_find(name, '@')), digest))
			return version;
	}
	return 0;
}

static struct stored_image *find_stored_image(struct host *host, struct slice key)
{
	char name[NAME_SIZE];

	snprintf(name, sizeof(name), "%.*s%s", SLICE_ARGS(key),
		 slice_find(key, ':') < key.len ? "" : ":latest");
	for (struct stored_image *i = host->engine.store->images; i; i = i->next) {
		if (strcmp(i->id, name) == 0 || place_of_name(i, name))
			return i;
	}
	for (struct stored_image *i = host->engine.store->images; i; i = i->next) {
		if (i->is_pulled && i->app == app_of_name(key) &&
		    i->version == version_in_name(key))
			return i;
	}
	return NULL;
}

/* Adds that version of the app to the host's image store. `origin` varies the id in containerd's
 * store, where each load writes another manifest. */
static struct stored_image *store_image(struct host *host, int app, int version, int origin)
{
	struct image_store *store = host->engine.store;
	struct stored_image *image = mem_new(sizeof(*image)), *same;

	*image = (struct stored_image){ .next = store->images, .app = app, .version = version };
	/* Commands tell an app's versions apart by the first twelve digits. */
	snprintf(image->config, sizeof(image->config), ID_FORMAT, version ^ BUILT, 0, app, version);
	snprintf(image->id, sizeof(image->id), ID_FORMAT, version ^ BUILT,
		 store->is_containerd ? 1 + origin : 0, app, version);
	store->apps |= 1U << app;
	same = find_stored_image(host, slice_of(image->id));
	if (same)
		mem_free(image);
	else
		store->images = image;
	return same ? same : image;
}

static void delete_stored_image(struct host *host, struct stored_image *image)
{
	struct stored_image **link = &host->engine.store->images;

	while (*link != image)
		link = &(*link)->next;
	*link = image->next;
	engine_image_event(host, image->id, "delete");
	mem_free(image);
}

static void name_image(struct host *host, struct stored_image *image, const char *name)
{
	struct stored_image *old = find_stored_image(host, slice_of(name));
	char *place = place_of_name(image, "");

	if (old == image || !place)
		return;
	if (old)
		place_of_name(old, name)[0] = '\0';
	if (old && host->engine.store->is_containerd && !count_image_names(old))
		delete_stored_image(host, old);
	snprintf(place, NAME_SIZE, "%s", name);
	engine_image_event(host, name, "tag");
}

static void name_as_app(struct host *host, struct stored_image *image)
{
	char name[NAME_SIZE];

	snprintf(name, sizeof(name), "app%d:latest", image->app);
	name_image(host, image, name);
}

void images_init(struct host *host)
{
	host->engine.store = mem_new(sizeof(*host->engine.store));
	for (int app = 0; app < 2; app++)
		snprintf(store_image(host, app, BUILT, 0)->names[0], NAME_SIZE, "app%d:latest",
			 app);
}

void images_done(struct host *host)
{
	struct image_store *store = host->engine.store;

	while (store && store->images) {
		struct stored_image *image = store->images;

		store->images = image->next;
		mem_free(image);
	}
	mem_free(store);
	host->engine.store = NULL;
}

bool images_use(struct host *host, struct container *c, struct slice name)
{
	const struct stored_image *image = find_stored_image(host, name);

	if (!image)
		return false;
	c->image_version = image->version;
	c->app = image->app;
	if (image->is_broken)
		snprintf(c->image, sizeof(c->image), "broken");
	return true;
}

bool images_has_had(const struct host *host, struct slice name)
{
	const int app = app_of_name(name);

	return host->engine.store && app >= 0 && (host->engine.store->apps >> app & 1);
}

static bool is_image_used(const struct host *host, const struct stored_image *image)
{
	for (const struct container *c = host->engine.containers; c; c = c->next) {
		if (c->app == image->app && c->image_version == image->version)
			return true;
	}
	return false;
}

/* ---- the engine's API ---- */

static int refuse_image(struct buf *out, int status, const char *why, struct slice name)
{
	buf_printf(out, "{\"message\":\"%s%.*s\"}", why, SLICE_ARGS(name));
	return status;
}

static void describe_image(const struct host *host, const struct stored_image *image,
			   struct buf *out)
{
	const char *comma = "";

	buf_printf(out, "{\"Id\":\"%s\",\"RepoTags\":[", image->id);
	for (int i = 0; i < NAMES_MAX; i++) {
		if (!image->names[i][0])
			continue;
		buf_printf(out, "%s\"%s\"", comma, image->names[i]);
		comma = ",";
	}
	buf_add_str(out, "],\"RepoDigests\":[");
	if (host->engine.store->is_containerd)
		buf_printf(out, "\"app%d@%s\"", image->app, image->id);
	else if (image->is_pulled)
		buf_printf(out, "\"app%d@" DIGEST_FORMAT "\"", image->app, image->version, 0);
	buf_add_str(out, "]}");
}

static int list_stored_images(const struct host *host, struct buf *out)
{
	buf_add_char(out, '[');
	for (const struct stored_image *i = host->engine.store->images; i; i = i->next) {
		describe_image(host, i, out);
		buf_add_str(out, i->next ? "," : "");
	}
	buf_add_char(out, ']');
	return 200;
}

uint64_t images_pull_us(struct sim *sim)
{
	if (sim->scenario && sim->scenario->registry == REGISTRY_SILENT)
		return SILENT_S * SECOND;
	return sim->scenario ? 300 * MS : sim_between(sim, 100 * MS, 4 * SECOND);
}

static int pull_stored_image(struct host *host, struct slice name, struct slice tag,
			     struct buf *out)
{
	struct sim *sim = host->sim;
	struct scenario *s = sim->scenario;
	const struct stored_image *local = find_stored_image(host, tag);
	int app = app_of_name(name);
	struct stored_image *image;
	char whole[NAME_SIZE];

	if (s)
		s->pulls++;
	if (s && s->registry == REGISTRY_SILENT)
		return refuse_image(out, 500, "timeout while waiting for the registry", SLICE(""));
	if (s && s->registry == REGISTRY_LIMITED) {
		buf_add_str(out,
			    "{\"errorDetail\":{\"message\":\"toomanyrequests: rate limit\"}}\n");
		return 200;
	}
	if (app < 0 || (sim->faults && app == APP_NEVER) || (s && app == APP_LOCAL) ||
	    (local && local->version >= BUILT)) {
		sim->marks[MARK_PULL_FAILED]++;
		return refuse_image(out, 404, "pull access denied for ", name);
	}
	buf_add_str(out, "{\"status\":\"Pulling from library\"}\r\n");
	if (sim_fault(sim, OPT_PULL, 10000)) {
		sim->marks[MARK_PULL_FAILED]++;
		buf_add_str(out, "{\"errorDetail\":{\"message\":\"unexpected EOF\"},"
				 "\"error\":\"unexpected EOF\"}\r\n");
		return 200;
	}
	buf_add_str(out, "{\"status\":\"Pull complete\",\"id\":\"1\"}\r\n");
	if (local)
		return 200;
	image = store_image(host, app, 1 + (s && app == APP_REGISTRY ? s->published : 0), 0);
	image->is_pulled = 1;
	snprintf(whole, sizeof(whole), "%.*s%c%.*s", SLICE_ARGS(name),
		 slice_has_prefix(tag, "sha256:") ? '@' : ':', SLICE_ARGS(tag));
	name_image(host, image, whole);
	return 200;
}

/* Pulls an image whose name includes its tag or digest, which is how swarmbox's commands send
 * it. */
static int pull_whole_name(struct host *host, struct slice rest, struct buf *out)
{
	const struct slice name = slice_cut(&rest, slice_find(rest, '@') < rest.len ? '@' : ':');

	return pull_stored_image(host, name, rest, out);
}

static int remove_image_name(struct host *host, struct stored_image *image, const char *name,
			     struct buf *out)
{
	/* An id or a digest may find an image without being one of its names. */
	if (!place_of_name(image, name))
		return refuse_image(out, 404, "No such name: ", slice_of(name));
	if (count_image_names(image) == 1 && is_image_used(host, image))
		return refuse_image(out, 409, "a container is using ", slice_of(name));
	place_of_name(image, name)[0] = '\0';
	engine_image_event(host, image->id, "untag");
	if (!count_image_names(image))
		delete_stored_image(host, image);
	buf_add_str(out, "[]");
	return 200;
}

static const char *image_query(struct arena *a, struct slice query, const char *key)
{
	struct slice value = SLICE("");

	(void)http_query_find(query, key, a, &value); /* it may be absent */
	return arena_str(a, value);
}

/* Answers a registry lookup for the target "REPOSITORY@DIGEST/json". It is counted as a pull of
 * that image, and fails when a pull would. */
static int ask_sim_registry(struct host *host, struct slice target, struct arena *a,
			    struct buf *out)
{
	struct slice digest = slice_cut(&target, '/'), name;
	struct scenario *s = host->sim->scenario;

	if (http_url_decode(a, digest, &digest) < 0)
		return refuse_image(out, 400, "bad path ", digest);
	name = slice_cut(&digest, '@');
	if (s && s->registry == REGISTRY_LIMITED) {
		s->pulls++;
		return refuse_image(out, 429, "toomanyrequests: rate limit", SLICE(""));
	}
	return pull_stored_image(host, name, digest, out);
}

bool images_is_call(struct slice target)
{
	return slice_has_prefix(target, "/images/") || slice_has_prefix(target, "/distribution/") ||
	       slice_has_prefix(target, "/containers/json?all=1&filters=%7B%22ancestor");
}

void images_set_used(struct host *host, int is_used)
{
	host->engine.store->has_users = is_used;
}

static int call_about_image(struct host *host, const struct call_seen *request, struct arena *a,
			    struct buf *out)
{
	struct slice query = request->target;
	struct slice name = slice_after(slice_cut(&query, '?'), "/images/");
	struct stored_image *image;

	if (slice_has_prefix(request->target, "/distribution/"))
		return ask_sim_registry(host, slice_after(request->target, "/distribution/"), a,
					out);
	if (slice_has_prefix(request->target, "/containers/")) {
		buf_add_str(out, host->engine.store->has_users ? "[{\"Labels\":{}}]" : "[]");
		return 200;
	}
	if (slice_is(name, "json"))
		return list_stored_images(host, out);
	if (slice_is(name, "create") && !*image_query(a, query, "tag"))
		return pull_whole_name(host, slice_of(image_query(a, query, "fromImage")), out);
	if (slice_is(name, "create"))
		return pull_stored_image(host, slice_of(image_query(a, query, "fromImage")),
					 slice_of(image_query(a, query, "tag")), out);
	if (!slice_is(request->method, "DELETE"))
		name.len -= strlen(slice_is(request->method, "GET") ? "/json" : "/tag");
	if (http_url_decode(a, name, &name) < 0)
		return refuse_image(out, 400, "bad path ", name);
	image = find_stored_image(host, name);
	if (!image)
		return refuse_image(out, 404, "No such image: ", name);
	if (slice_is(request->method, "DELETE"))
		return remove_image_name(host, image, reference_familiar(a, arena_str(a, name)),
					 out);
	if (slice_is(request->method, "GET")) {
		describe_image(host, image, out);
		return 200;
	}
	name_image(host, image,
		   arena_printf(a, "%s:%s", image_query(a, query, "repo"),
				image_query(a, query, "tag")));
	return 201;
}

int images_call(struct host *host, const struct call_seen *request, struct buf *out)
{
	struct arena a;
	int status;

	arena_init(&a);
	status = call_about_image(host, request, &a, out);
	arena_done(&a);
	return status;
}

/* ---- transfers, as in daemon/transfer/images/layers.c ---- */

static const char *own_sim_name(struct arena *a, enum own_tag_kind kind, const char *id)
{
	const char *key = own_tags_of_id(a, kind, id);

	return key ? own_tags_reference(a, key) : "-";
}

static struct stored_image *find_own_image(struct host *host, struct arena *a,
					   enum own_tag_kind kind, const char *id)
{
	struct stored_image *image = find_stored_image(host, slice_of(own_sim_name(a, kind, id)));

	return image ? image : find_stored_image(host, slice_of(id));
}

static int move_sim_image(struct host *from, struct host *to, const struct transfer_image *x,
			  struct arena *a)
{
	struct stored_image *sent =
		find_own_image(from, a, OWN_TAG_PUSHED, x->id ? x->id : x->name);
	struct stored_image *got;

	if (x->lent_key && (!sent || !sent->is_pulled))
		sent = find_stored_image(from, slice_of(own_tags_reference(a, x->lent_key)));
	if (!sent ||
	    (!x->id && x->config && find_own_image(from, a, OWN_TAG_CONFIG, x->config) == sent))
		return ERR_NOT_FOUND;
	if (strcmp(sent->id, sent->config) != 0)
		name_image(from, sent, own_sim_name(a, OWN_TAG_CONFIG, sent->config));
	if (!x->is_trusted && !x->lent_key &&
	    !slice_is(slice_of(x->config ? x->config : x->id), sent->config))
		return ERR_CORRUPT;
	got = find_own_image(to, a, OWN_TAG_CONFIG, sent->config);
	if (!got) {
		got = store_image(to, sent->app, sent->version, 1 + to->number);
		got->is_broken = sent->is_broken;
		scenario_event(to->sim, "%s fetches %s from %s", to->name, x->name, from->name);
	}
	name_image(to, got, own_sim_name(a, OWN_TAG_CONFIG, sent->config));
	if (x->lent_key) {
		name_image(to, got, own_tags_reference(a, x->lent_key));
	} else if (x->id) {
		name_image(to, got, own_sim_name(a, OWN_TAG_PUSHED, x->id));
	} else {
		name_image(to, got, own_tags_reference(a, own_tags_of_name(a, x->name)));
		name_image(to, got, reference_familiar(a, x->name));
	}
	return 0;
}

int images_transfer(struct host *from, struct host *to, const struct transfer *x)
{
	struct arena a;
	int err;

	if (to->restore_error)
		return to->restore_error;
	arena_init(&a);
	err = move_sim_image(from, to, transfer_as_image(x), &a);
	arena_done(&a);
	return err;
}

/* ---- builds and tags by a user ---- */

bool images_build_dockerfile(struct host *host, const char *dockerfile, const char *name)
{
	struct slice rest = slice_of(dockerfile ? strstr(dockerfile, "VERSION=") : nullptr);
	const int app = app_of_name(slice_of(name));
	uint64_t version;

	(void)slice_cut(&rest, '='); /* the variable's name */
	if (slice_to_u64(slice_cut(&rest, '\n'), BUILT - 1, &version) < 0 || !version)
		return false;
	struct stored_image *image =
		store_image(host, app < 0 ? APP_LOCAL : app, BUILT + (int)version, 0);

	image->is_broken = dockerfile && strstr(dockerfile, "BROKEN");
	name_image(host, image, reference_familiar(&host->sim->data, name));
	return true;
}

bool images_tag(struct host *host, const char *source, const char *name)
{
	struct stored_image *image = find_stored_image(host, slice_of(source));

	if (image)
		name_image(host, image, reference_familiar(&host->sim->data, name));
	return image != nullptr;
}

bool images_names_build(const struct host *host, struct slice text)
{
	for (const struct stored_image *i = host->engine.store->images; i; i = i->next) {
		const char *digits = i->id + strlen("sha256:");

		if (i->version >= BUILT && memmem(text.data, text.len, digits, strlen(digits)))
			return true;
	}
	return false;
}

bool images_is_broken(struct host *host, struct slice name)
{
	const struct stored_image *image = find_stored_image(host, name);

	return image && image->is_broken;
}

const char *images_version_of(struct arena *a, const struct container *c)
{
	return arena_printf(a, "%s %d", c->image_version > BUILT ? "build" : "release",
			    c->image_version % BUILT);
}

/* ---- steps ---- */

static void build_sim_image(struct scenario *s, char *const *args, int is_broken)
{
	struct host *host = scenario_host(s, args[0]);
	int app = app_of_name(slice_of(args[1]));
	struct stored_image *image;

	if (app < 0)
		errmsg_set(&s->error, 0, "the images are app0 to app7");
	if (!host || app < 0)
		return;
	image = store_image(host, app, BUILT + ++s->builds, 0);
	image->is_broken = is_broken;
	name_as_app(host, image);
}

void images_build(struct scenario *s, char *const *args)
{
	build_sim_image(s, args, 0);
}

void images_build_broken(struct scenario *s, char *const *args)
{
	build_sim_image(s, args, 1);
}

void images_hide(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host->engine.hides_images = strcmp(args[1], "cannot") == 0;
}

/* Deletes the host's unused images, as `docker system prune -a` does. */
void images_prune(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (!host)
		return;
	for (struct container *c = host->engine.containers, *next; c; c = next) {
		next = c->next;
		if (c->state != EXITED)
			continue;
		engine_event(host, c, "destroy");
		engine_free(host, c);
	}
	for (struct stored_image *i = host->engine.store->images, *next; i; i = next) {
		next = i->next;
		if (!is_image_used(host, i))
			delete_stored_image(host, i);
	}
}

void images_remove(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);
	struct stored_image *image = host ? find_stored_image(host, slice_of(args[1])) : NULL;

	if (image)
		delete_stored_image(host, image);
}

void images_use_containerd(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host->engine.store->is_containerd = 1;
}

void images_publish(struct scenario *s, char *const *args)
{
	(void)args;
	s->published++;
}

void images_set_registry(struct scenario *s, char *const *args)
{
	if (strcmp(args[0], "working") == 0)
		s->registry = REGISTRY_WORKING;
	else if (strcmp(args[0], "limited") == 0)
		s->registry = REGISTRY_LIMITED;
	else if (strcmp(args[0], "silent") == 0)
		s->registry = REGISTRY_SILENT;
	else
		errmsg_set(&s->error, 0, "a registry is working, limited or silent");
}

void images_count_pulls(struct scenario *s, char *const *args)
{
	(void)args;
	buf_printf(&s->output, "%d\n", s->pulls);
	s->pulls = 0;
}

static void show_image_version(struct buf *out, const char *comma, int version)
{
	buf_printf(out, "%s %s %d", comma, version > BUILT ? "build" : "release", version % BUILT);
}

static void show_host_images(struct host *host, int app, struct buf *out)
{
	const char *comma = "";

	buf_printf(out, "%s has", host->name);
	for (int version = 1; version < 2 * BUILT; version++) {
		for (const struct stored_image *i = host->engine.store->images; i; i = i->next) {
			if (i->app != app || i->version != version)
				continue;
			show_image_version(out, comma, version);
			comma = ",";
		}
	}
	buf_add_str(out, *comma ? "" : " none");
	comma = "; runs";
	for (const struct container *c = host->engine.containers; c; c = c->next) {
		if (c->app != app || c->state != RUNNING)
			continue;
		show_image_version(out, comma, c->image_version);
		comma = ",";
	}
	buf_add_char(out, '\n');
}

void images_show(struct scenario *s, char *const *args)
{
	for (struct host *host = s->sim->hosts; host < s->sim->hosts + HOSTS; host++) {
		if (host->up)
			show_host_images(host, app_of_name(slice_of(args[0])), &s->output);
	}
}
