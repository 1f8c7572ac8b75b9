/* Implements image.h. */
#include "applets/lib/engine/images/image.h"
#include <string.h>
#include "codec/json.h"
#include "applets/lib/engine/own_tags.h"
#include "docker/reference.h"
#include "http/url.h"

enum {
	IMAGE_INSPECT_TIMEOUT_MS = 30000,
	IMAGE_REMOVE_TIMEOUT_MS = 10 * 60 * 1000,	/* deletes many files */
	IMAGE_PULL_TIMEOUT_MS = 60 * 60 * 1000,
};

/* Encodes a reference but keeps each '/': some engines choose the route before they decode. */
static const char *path_escape(struct arena *a, const char *image)
{
	struct slice rest = slice_of(image);
	struct buf b;
	const char *out;

	buf_init(&b, DOCKER_TARGET_MAX);
	while (rest.len) {
		struct slice part = slice_cut(&rest, '/');

		http_url_encode(&b, part);
		if (rest.data)
			buf_add_char(&b, '/');
	}
	out = arena_str(a, buf_slice(&b));
	buf_done(&b);
	return out;
}

struct docker_request image_inspect_request(struct arena *a, const char *image)
{
	return docker_request(a, "GET", IMAGE_INSPECT_TIMEOUT_MS, "/images/%s/json",
			      path_escape(a, image));
}

/* Returns the repository of a reference, and sets its tag or digest. */
static const char *split_reference(struct arena *a, const char *image, const char **tag)
{
	const char *slash = strrchr(image, '/');
	const char *last = slash ? slash + 1 : image;
	const char *cut = strchr(last, '@');

	if (!cut)
		cut = strchr(last, ':');
	*tag = cut ? cut + 1 : "latest";
	return cut ? arena_str(a, (struct slice){ image, (size_t)(cut - image) }) : image;
}

static int has_own_tag(const struct json *about, const char *key)
{
	for (const struct json *e = json_first(json_get(about, "RepoTags")); e; e = json_next(e)) {
		if (slice_is(own_tags_key(json_string(e)), key))
			return 1;
	}
	return 0;
}

/*
 * Identity.Pull proves no pull: BuildKit notes one for each base of a build, also for a local
 * image. Only its absence tells something, with two exceptions: the engine drops the entries of an
 * IPv6 address (moby, daemon/containerd/image_identity.go), and `docker build --push` makes none.
 * No user can push a name without a slash.
 */
static int has_met_no_registry(const struct json *about, const char *repository)
{
	const struct json *identity = json_get(about, "Identity");
	const int may_be_pushed = json_get(identity, "Build") && strchr(repository, '/');

	return !json_count(json_get(identity, "Pull")) && repository[0] != '[' && !may_be_pushed;
}

enum image_store image_store_of(const struct docker_versions *engine)
{
	if (engine->is_podman)
		return IMAGE_STORE_PODMAN;
	return engine->highest >= 153 ? IMAGE_STORE_NAMING : IMAGE_STORE_DOCKER;
}

struct image image_parse(struct arena *a, struct slice body, const char *name,
			 enum image_store store)
{
	const struct json *about = NULL;

	(void)json_parse(a, body, &about, NULL); /* else it has no id */
	return image_describe(a, about, name, store);
}

/* The classic store notes a digest only when it pulls or pushes. containerd's store shows the id as
 * the digest of each name. */
struct image image_describe(struct arena *a, const struct json *about, const char *name,
			    enum image_store store)
{
	const int is_podman = store == IMAGE_STORE_PODMAN;
	struct image found = { .id = json_text(a, about, "Id"), .origin = IMAGE_FIXED,
			       .architecture = json_text(a, about, "Architecture") };
	const char *repository, *tag;

	if (strchr(name, '@'))
		return found;
	found.is_ours = has_own_tag(about, own_tags_of_pull(a, name));
	if (has_own_tag(about, own_tags_of_name(a, name))) {
		found.origin = IMAGE_FETCHED;
		return found;
	}
	repository = split_reference(a, reference_familiar(a, name), &tag);
	for (const struct json *e = json_first(json_get(about, "RepoDigests")); e;
	     e = json_next(e)) {
		const char *digest, *whole = reference_familiar(a, arena_str(a, json_string(e)));

		if (found.with_digest || !strchr(whole, '@') ||
		    strcmp(split_reference(a, whole, &digest), repository) != 0)
			continue;
		found.with_digest = whole;
		found.origin = is_podman || !strcmp(digest, found.id) ? IMAGE_UNSURE : IMAGE_PULLED;
	}
	if (found.origin == IMAGE_UNSURE && found.is_ours)
		found.origin = IMAGE_PULLED;
	else if (found.origin == IMAGE_UNSURE && store == IMAGE_STORE_NAMING &&
		 has_met_no_registry(about, repository))
		found.origin = IMAGE_FIXED;
	return found;
}

/* Docker Hub refuses a repository that does not exist, and most local builds have such a name. */
enum image_origin image_settle(struct arena *a, enum image_origin shown, const char *name,
			       int status)
{
	const int is_refused = status == 401 || status == 403;

	if (status == 200)
		return IMAGE_PULLED;
	if (status == 404 || (shown == IMAGE_UNSURE && is_refused &&
			      slice_is(reference_registry(a, name), REFERENCE_HUB)))
		return IMAGE_FIXED;
	return shown;
}

int image_may_blame_login(int status)
{
	return status != 0 && status != 429;
}

struct docker_request image_tag_request(struct arena *a, const char *image, const char *name)
{
	const char *tag, *repository = split_reference(a, name, &tag);

	return docker_request(a, "POST", IMAGE_INSPECT_TIMEOUT_MS, "/images/%s/tag?repo=%s&tag=%s",
			      path_escape(a, image), docker_escape(a, repository),
			      docker_escape(a, tag));
}

struct docker_request image_remove_request(struct arena *a, const char *name)
{
	return docker_request(a, "DELETE", IMAGE_REMOVE_TIMEOUT_MS, "/images/%s?noprune=1",
			      path_escape(a, name));
}

static struct docker_request with_registry_auth(struct arena *a, struct docker_request request,
						const char *registry_auth)
{
	if (registry_auth)
		request.headers = slice_of(arena_printf(a, "X-Registry-Auth: %s\r\n",
							registry_auth));
	return request;
}

struct docker_request image_pull_request(struct arena *a, const char *image,
					 const char *registry_auth)
{
	const char *tag, *repository = split_reference(a, image, &tag);
	struct docker_request request =
		docker_request(a, "POST", IMAGE_PULL_TIMEOUT_MS,
			       "/images/create?fromImage=%s&tag=%s", docker_escape(a, repository),
			       docker_escape(a, tag));

	return with_registry_auth(a, request, registry_auth);
}

struct docker_request image_manifest_request(struct arena *a, const char *image,
					     const char *registry_auth)
{
	struct docker_request request = docker_request(a, "GET", IMAGE_PULL_TIMEOUT_MS,
						       "/distribution/%s/json",
						       path_escape(a, image));

	return with_registry_auth(a, request, registry_auth);
}

/* A pull by digest leaves the name REPOSITORY@DIGEST, which keeps that version in containerd's
 * store. Podman has no other way to ask. */
struct docker_request image_proof_request(struct arena *a, const char *with_digest,
					  const char *registry_auth, enum image_store store)
{
	if (store == IMAGE_STORE_PODMAN)
		return image_pull_request(a, with_digest, registry_auth);
	return image_manifest_request(a, with_digest, registry_auth);
}

/* A reference has no character that JSON would escape. */
struct docker_request image_users_request(struct arena *a, const char *name)
{
	const char *filter = arena_printf(a, "{\"ancestor\":[\"%s\"]}", name);

	return docker_request(a, "GET", IMAGE_INSPECT_TIMEOUT_MS,
			      "/containers/json?all=1&filters=%s", docker_escape(a, filter));
}

struct slice image_message_error(const struct json *root)
{
	const struct slice text = json_string(json_get(json_get(root, "errorDetail"), "message"));

	return text.len ? text : json_string(json_get(root, "error")); /* deprecated in API 1.48 */
}

const char *image_pull_error(struct arena *a, struct slice line)
{
	const struct json *root;
	struct slice text;

	if (json_parse(a, line, &root, NULL) < 0)
		return NULL;
	text = image_message_error(root);
	if (text.len == 0)
		text = json_string(json_get(root, "message"));
	if (text.len > DOCKER_ERROR_MAX)
		text.len = DOCKER_ERROR_MAX;
	return text.len ? arena_str(a, text) : NULL;
}

/* With containerd's image store, Docker reports a layer that it cannot unpack only in a line for
 * the user, after it has reported the image as loaded. */
const char *image_load_error(struct arena *a, int status, struct slice body)
{
	int is_loaded = 0;

	if (status != 200)
		return docker_error(a, status, body);
	for (body = slice_trim(body); body.len;) {
		const struct json *root;
		struct slice text;

		if (json_parse_first(a, body, &root, &body, NULL) < 0)
			return docker_error(a, status, body);
		text = image_message_error(root);
		if (text.len)
			return docker_error(a, status, text);
		text = json_string(json_get(root, "stream"));
		if (slice_has_prefix(text, "Error unpacking"))
			return docker_error(a, status, text);
		is_loaded |= slice_has_prefix(text, "Loaded image");
	}
	return is_loaded ? NULL : "no image was loaded";
}

const char *image_load_name(struct arena *a, struct slice body)
{
	const struct json *root;
	struct slice name = SLICE("");

	while (json_parse_first(a, body, &root, &body, NULL) >= 0) {
		struct slice words = slice_trim(json_string(json_get(root, "stream")));

		if (!slice_has_prefix(words, "Loaded image"))
			continue;
		while (words.len)
			name = slice_cut(&words, ' ');
	}
	return arena_str(a, name);
}
