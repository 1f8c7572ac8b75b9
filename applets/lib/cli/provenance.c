/* Implements provenance.h. Podman lacks GET /distribution. It has its own route for reading an
 * image index, but reads any other manifest only by pulling. Such a pull changes nothing if it
 * names the image's digest. */
#include "applets/lib/cli/provenance.h"
#include "docker/reference.h"
#include "applets/lib/model/service.h"

enum image_store provenance_store(struct provenance *p)
{
	struct docker_versions versions;
	struct errmsg ignored = { "" };
	struct cli_answer answer;
	struct arena *a = p->cli->arena;

	if (!p->knows_store &&
	    cli_call(p->cli, &(struct cli_request){ .path = "/version" }, a, &answer, &ignored) ==
		    0 &&
	    docker_version_parse(a, answer.body, &versions, &ignored) == 0)
		p->store = image_store_of(&versions);
	p->knows_store = 1;
	return p->store;
}

struct list provenance_platforms(struct arena *a, const struct json *from)
{
	struct platform *all = arena_array(a, json_count(from) + 1, sizeof(*all));
	uint32_t n = 0;

	for (const struct json *e = json_first(from); e; e = json_next(e), n++) {
		const struct json *one = json_get(e, "platform") ? json_get(e, "platform") : e;

		all[n].os = json_text(a, one, "os");
		all[n].architecture = json_text(a, one, "architecture");
		/* ARM nodes report a variant, such as armv7l, instead of "arm". */
		if (strcmp(all[n].architecture, "arm") == 0)
			all[n].architecture = NULL;
	}
	return (struct list){ all, n };
}

/* Sends a request about the image to its registry, through the engine. Returns the HTTP status, or
 * 0 without an answer. After a success, stores the image's platforms in q. */
static int send_registry_question(struct provenance *p, struct provenance_query *q,
				  const struct cli_request *r, struct errmsg *why)
{
	struct arena *a = p->cli->arena;
	const char *registry = arena_str(a, reference_registry(a, q->name));
	const struct json *root = NULL;
	struct cli_answer answer;

	if (strings_have(&p->silent, registry) ||
	    p->cli->exchange(p->cli, r, a, &answer, why) < 0) {
		p->silent = strings_with(a, &p->silent, registry);
		return errmsg_set(why, 0, "%s does not answer", registry);
	}
	if (answer.status != 200)
		return errmsg_set(why, answer.status, "%s",
				  cli_error_text(a, answer.status, answer.body));
	for (struct slice rest = answer.body; rest.len;) {
		const char *error = image_pull_error(a, slice_cut(&rest, '\n'));

		if (error)
			return errmsg_set(why, 500, "%s", error);
	}
	/* the answer to a pull lists no platforms, and need not parse */
	(void)json_parse(a, answer.body, &root, NULL);
	q->platforms = provenance_platforms(
		a, json_get(root, p->store == IMAGE_STORE_PODMAN ? "manifests" : "Platforms"));
	return 200;
}

static int ask_with_either_login(struct provenance *p, struct provenance_query *q,
				 const char *method, const char *path)
{
	struct cli_request r = { method, path, .registry_auth = q->login,
				 .timeout_ms = q->timeout_ms };
	const int status = send_registry_question(p, q, &r, &q->why);
	struct errmsg ignored;

	r.registry_auth = NULL;
	if (status != 200 && q->login && image_may_blame_login(status) &&
	    send_registry_question(p, q, &r, &ignored) == 200)
		return 200;
	return status;
}

/* Finds the digest of the image's index. Podman's RepoDigests do not distinguish it from the digest
 * of this platform's manifest. */
static int find_podmans_index(struct provenance *p, struct provenance_query *q)
{
	const struct json *names = json_get(q->about, "RepoDigests");
	struct arena *a = p->cli->arena;

	for (const struct json *e = json_first(names); e && json_count(names) > 1;
	     e = json_next(e)) {
		const char *name = arena_str(a, json_string(e));
		const char *path = arena_printf(a, "/v4.0.0/libpod/manifests/%s/json", name);

		if (strchr(name, '@') && reference_is_same_repository(a, name, q->name) &&
		    ask_with_either_login(p, q, "GET", path) == 200 && q->platforms.count) {
			q->digest = strchr(name, '@') + 1;
			return 1;
		}
	}
	return 0;
}

static int ask_for_digest(struct provenance *p, struct provenance_query *q, const char *with_digest)
{
	if (p->store == IMAGE_STORE_PODMAN && (find_podmans_index(p, q) || q->is_pulled))
		return 200;
	const struct docker_request r =
		image_proof_request(p->cli->arena, with_digest, NULL, p->store);

	return ask_with_either_login(p, q, r.method, r.target);
}

struct digest_answer {
	const char *with_digest;
	int status;
	struct provenance_query results;
};

static int ask_once_for_digest(struct provenance *p, struct provenance_query *q,
			       const char *with_digest)
{
	struct list *all = &p->answers;

	for (uint32_t i = 0; i < all->count; i++) {
		const struct digest_answer *known = LIST_AT(all, struct digest_answer, i);

		if (strcmp(known->with_digest, with_digest) != 0 ||
		    known->results.is_pulled != q->is_pulled)
			continue;
		q->digest = known->results.digest;
		q->platforms = known->results.platforms;
		q->why = known->results.why;
		return known->status;
	}
	const int status = ask_for_digest(p, q, with_digest);

	all->items =
		arena_grow(p->cli->arena, all->items, all->count, sizeof(struct digest_answer));
	*LIST_AT(all, struct digest_answer, all->count++) =
		(struct digest_answer){ with_digest, status, *q };
	return status;
}

enum image_origin provenance_find(struct provenance *p, struct provenance_query *q)
{
	struct arena *a = p->cli->arena;
	struct image found = image_describe(a, q->about, q->name, IMAGE_STORE_DOCKER);

	if (!found.with_digest)
		return found.origin;
	found = image_describe(a, q->about, q->name, provenance_store(p));
	q->digest = strchr(found.with_digest, '@') + 1;
	const int status = ask_once_for_digest(p, q, found.with_digest);
	/* The image's origin will be stored, so treat a refusal as no answer: a user's repository
	 * on Docker Hub may just be private. */
	const int may_be_private =
		(status == 401 || status == 403) && strchr(reference_familiar(a, q->name), '/');

	return image_settle(a, q->is_pulled ? IMAGE_PULLED : found.origin, q->name,
			    may_be_private ? 0 : status);
}
