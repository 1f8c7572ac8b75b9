/* Implements image.h. */
#include "docker/image.h"
#include <string.h>
#include "codec/json.h"
#include "http/url.h"

enum { IMAGE_INSPECT_TIMEOUT_MS = 30000, IMAGE_PULL_TIMEOUT_MS = 60 * 60 * 1000 };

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

struct docker_request image_pull_request(struct arena *a, const char *image,
					 const char *registry_auth)
{
	struct docker_request request;
	const char *slash = strrchr(image, '/');
	const char *last = slash ? slash + 1 : image;
	const char *cut = strchr(last, '@');
	const char *tag = "latest";
	struct slice name = slice_of(image);

	if (!cut)
		cut = strchr(last, ':');
	if (cut) {
		name.len = (size_t)(cut - image);
		tag = cut + 1;
	}
	request = docker_request(a, "POST", IMAGE_PULL_TIMEOUT_MS,
				 "/images/create?fromImage=%s&tag=%s",
				 docker_escape(a, arena_str(a, name)), docker_escape(a, tag));
	if (registry_auth)
		request.headers = slice_of(arena_printf(a, "X-Registry-Auth: %s\r\n",
							registry_auth));
	return request;
}

const char *image_pull_error(struct arena *a, struct slice line)
{
	const struct json *root;
	struct slice text;

	if (json_parse(a, line, &root, NULL) < 0)
		return NULL;
	text = json_string(json_get(root, "error"));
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
		text = json_string(json_get(root, "error"));
		if (!text.len)
			text = json_string(json_get(json_get(root, "errorDetail"), "message"));
		if (text.len)
			return docker_error(a, status, text);
		text = json_string(json_get(root, "stream"));
		if (slice_has_prefix(text, "Error unpacking"))
			return docker_error(a, status, text);
		is_loaded |= slice_has_prefix(text, "Loaded image");
	}
	return is_loaded ? NULL : "no image was loaded";
}
