/*
 * Checks the types in those parts of a spec that the model keeps as text. A client in Go fails on a
 * whole list if one field of one object has a wrong type. Implements shape_check of private.h.
 */
#include <string.h>
#include "applets/manager/api/private.h"

#define TEXT(...) #__VA_ARGS__

/* A value of the right type for each field, in the specs of services and of the swarm. "*" stands
 * for any key; 0 for an integer of 64 bits, 1 for an unsigned one of 32 bits. */
static const char example_text[] = TEXT({
	"TaskDefaults":{"LogDriver":{"Name":"","Options":{"*":""}}},
	"CAConfig":{"ExternalCAs":[{}],"SigningCACert":"","SigningCAKey":""},
	"TaskTemplate":{"Placement":{"Preferences":[{"Spread":{"SpreadDescriptor":""}}]},
	"ContainerSpec":{
		"Privileges":{"CredentialSpec":{"*":""},"SELinuxContext":{"Disable":true,"*":""},
			"Seccomp":{"*":""},"AppArmor":{"*":""},"NoNewPrivileges":true},
		"Mounts":[{"BindOptions":{"Propagation":"","*":true},"ImageOptions":{"*":""},
			"TmpfsOptions":{"SizeBytes":0,"Mode":1,"Options":[[""]]},
			"VolumeOptions":{"NoCopy":true,"Subpath":"","Labels":{"*":""},
				"DriverConfig":{"Name":"","Options":{"*":""}}}}]}}});

static int is_same_key(struct slice a, struct slice b)
{
	return a.len == b.len && slice_same_nocase(a.data, b.data, a.len);
}

/* Returns the first value of a wrong type, or NULL. The example limits the recursion. */
static const struct json *find_mistyped(const struct json *value, const struct json *example)
{
	int64_t is_small, n;

	if (!example || json_type(value) == JSON_NULL)
		return NULL;
	if (json_type(value) != json_type(example) || (json_to_i64(example, &is_small) == 0 &&
	    (json_to_i64(value, &n) < 0 || (is_small && n != (uint32_t)n))))
		return value;
	for (const struct json *m = json_first(value); m; m = json_next(m)) {
		const struct json *e = json_first(example), *wrong;

		while (e && !slice_is(json_key(e), "*") &&
		       !is_same_key(json_key(m), json_key(e)))
			e = json_next(e);
		wrong = find_mistyped(m, e);
		if (wrong)
			return json_key(wrong).len ? wrong : value;
	}
	return NULL;
}

int shape_check(struct call *c, const struct json *spec)
{
	const struct json *wrong;

	if (!c->shape)		/* the text is valid */
		(void)json_parse(c->turn->arena, SLICE(example_text), &c->shape, NULL);
	wrong = spec ? find_mistyped(spec, c->shape) : NULL;
	if (wrong)
		fail(c, 400, INVALID_ARGUMENT "%.*s: the value has the wrong type",
		     SLICE_SHOWN(json_key(wrong)));
	return wrong ? -1 : 0;
}
