/* Implements rest.h. */
#include "applets/machine/rest.h"

#include <string.h>

#define TOKEN "AccessToken"

int rest_secret(struct machine *m, const char **value, struct errmsg *msg)
{
	return driver_secret(m, TOKEN, value, msg);
}

int rest_send(struct machine *m, struct call c, struct tree **answer, struct errmsg *msg)
{
	const struct cloud *cloud = m->driver->cloud;
	const struct setting *s = driver_setting(m, TOKEN);
	const char *other;
	int err = rest_secret(m, &c.token, msg);

	if (err < 0)
		return err;
	c.provider = cloud->name;
	if (!c.rate_limit)
		c.rate_limit = &cloud->rate_limit;
	c.url = arena_printf(m->arena, "%s%s%s", driver_text_or_default(m, "APIURL"), cloud->prefix,
			     c.url);
	err = call_provider(m, &c, answer, msg);
	if (err == ERR_DENIED && c.status) {
		m->is_saved_secret_refused = 1;
		if (rest_secret(m, &other, NULL) == 0 && strcmp(other, c.token) != 0) {
			c.token = other;
			err = call_provider(m, &c, answer, msg);
		}
	}
	if (err == ERR_DENIED && (c.status || strpbrk(c.token, "\r\n")))
		return errmsg_prefix(msg, err, "the token of --%s or $%s is refused", s->flag,
				     s->variable);
	return err;
}

int rest_get(struct machine *m, const char *target, struct tree **answer, struct errmsg *msg)
{
	return rest_send(m, (struct call){ .url = target }, answer, msg);
}

const char *rest_target(struct machine *m, const char *folder, const char *id_key)
{
	return arena_printf(m->arena, "%s/%lld", folder, (long long)driver_number(m, id_key));
}

void rest_take_id(struct machine *m, const char *id_key, const struct tree *object)
{
	if (tree_number(object, "id") > 0)
		driver_set_number(m, id_key, tree_number(object, "id"));
}

int rest_request_key(struct machine *m, const char *target, const char *id_key,
		     const char *pending_key, struct errmsg *msg)
{
	struct tree *body = tree_new(m->arena), *answer = NULL;
	const char *text;
	int err = machine_make_key(m, &text, msg);

	if (err < 0)
		return err;
	tree_set_text(m->arena, body, "name", m->name);
	tree_set_text(m->arena, body, "public_key", text);
	err = rest_send(
		m,
		(struct call){
			.method = "POST", .url = target, .body = body, .pending = pending_key },
		&answer, msg);
	rest_take_id(m, id_key, tree_find(answer, "ssh_key"));
	return err;
}

int rest_list(struct machine *m, const char *target, const char *member, const struct tree **first,
	      struct errmsg *msg)
{
	return rest_list_paced(m, target, member, &m->driver->cloud->rate_limit, first, msg);
}

int rest_list_paced(struct machine *m, const char *target, const char *member,
		    const struct rate_limit *limit, const struct tree **first, struct errmsg *msg)
{
	const struct cloud *cloud = m->driver->cloud;
	struct tree *all = NULL, **end = &all;

	for (int page = 1; page <= REST_PAGES_MAX; page++) {
		struct tree *answer = NULL;
		const char *url =
			arena_printf(m->arena, "%s%cper_page=%d&page=%d", target,
				     strchr(target, '?') ? '&' : '?', cloud->page_size, page);
		int err = rest_send(m, (struct call){ .url = url, .rate_limit = limit }, &answer,
				    msg);

		if (err < 0)
			return err == ERR_NOT_FOUND ? ERR_INVALID : err;
		const struct tree *items = tree_find(answer, member);
		/* The URL in `next` is not followed, because that could send the token to another
		 * host. */
		const struct tree *next = tree_find(answer, cloud->next_page);

		if (!items || items->type != JSON_ARRAY)
			return errmsg_set(msg, ERR_CORRUPT, "%s: its answer has no %s", cloud->name,
					  member);
		for (*end = items->first; *end;)
			end = &(*end)->next;
		if (!next || next->type == JSON_NULL) {
			*first = all;
			return 0;
		}
	}
	return errmsg_set(msg, ERR_LIMIT, "%s has more than %d %s: cannot search them", cloud->name,
			  REST_PAGES_MAX * cloud->page_size, member);
}

const struct tree *rest_find(const struct tree *first, const char *key, const char *text)
{
	while (first && strcmp(tree_text(first, key), text) != 0)
		first = first->next;
	return first;
}

int64_t rest_hundredths(const struct tree *t, const char *path)
{
	const struct tree *number = tree_find(t, path);
	struct slice text = slice_of(number ? number->text : NULL);
	size_t end = slice_find(text, '.') + 3;
	int64_t value;

	text.len = end < text.len ? end : text.len;
	return slice_to_fixed(text, 2, &value) == 0 && value > 0 ? value : 0;
}

int64_t rest_debian_version(const char *name, const char *suffix)
{
	struct slice rest = slice_of(name);
	uint64_t version;

	if (!slice_has_prefix(rest, "debian-"))
		return 0;
	rest = slice_after(rest, "debian-");
	rest.len = strspn(rest.data, "0123456789");
	if (strcmp(rest.data + rest.len, suffix) != 0 ||
	    slice_to_u64(rest, INT32_MAX, &version) < 0)
		return 0;
	return (int64_t)version;
}

void rest_offer(struct rest_offers *o, const char *name, int64_t cents)
{
	uint32_t at = o->count;

	for (; at > 0 && cents < o->cents[at - 1]; at--) {
		o->names[at] = o->names[at - 1];
		o->cents[at] = o->cents[at - 1];
	}
	o->names[at] = name;
	o->cents[at] = cents;
	o->count += o->count < REST_OFFERS_MAX;
}

const char *rest_offers_text(struct machine *m, const struct rest_offers *o)
{
	const char *text = o->count ? "" : "nothing";

	for (uint32_t i = 0; i < o->count; i++)
		text = arena_printf(m->arena, "%s%s%s (%lld.%02d%s)", text, i ? ", " : "",
				    o->names[i], (long long)(o->cents[i] / 100),
				    (int)(o->cents[i] % 100), i ? "" : " a month");
	return text;
}
