/* Implements container_run.h. run_get returns only valid values, so no parser can fail here. The
 * engine refuses a key that an object has twice. */
#include "applets/lib/engine/container_run.h"
#include <string.h>
#include "base/map.h"
#include "base/timefmt.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/run.h"

static void put_run_pairs(struct arena *a, struct json_writer *w, enum run_id id,
			  const struct strings *values)
{
	struct map last;

	map_init(&last);
	for (uint32_t i = 0; i < values->count; i++)
		map_set(&last, run_key(id, values->items[i]),
			arena_str(a, run_detail(id, values->items[i])));
	json_open_object(w);
	for (struct map_entry *e = map_first(&last); e; e = map_next(e))
		json_put_str(w, arena_str(a, e->key), e->value);
	json_close_object(w);
	map_done(&last);
}

static void put_disk_limits(struct json_writer *w, enum run_id id, const struct strings *values)
{
	json_open_array(w);
	for (uint32_t i = 0; i < values->count; i++) {
		int64_t n = 0;

		(void)size_parse(run_detail(id, values->items[i]), &n);
		json_open_object(w);
		json_put_slice(w, "Path", run_key(id, values->items[i]));
		json_put_i64(w, run_options[id].kind == RUN_AS_RATE ? "Rate" : "Weight", n);
		json_close_object(w);
	}
	json_close_array(w);
}

static void put_gpus_request(struct json_writer *w, const struct run_gpus *g)
{
	json_open_object(w);
	json_put_str(w, "Driver", g->driver);
	json_put_i64(w, "Count", g->count);
	json_put_strings(w, "DeviceIDs", g->ids.items, g->ids.count);
	if (g->capabilities.count) {
		json_put_array(w, "Capabilities");
		json_write_strings(w, g->capabilities.items, g->capabilities.count);
		json_close_array(w);
	}
	model_write_labels(w, "Options", &g->options);
	json_close_object(w);
}

/* Writes the devices and GPUs. A device with a CDI (Container Device Interface) name is written as
 * a device request for the driver "cdi". */
static void put_run_devices(struct arena *a, struct json_writer *w, const struct labels *labels)
{
	const struct strings devices = run_get(a, labels, RUN_DEVICE);
	const struct strings gpus = run_get(a, labels, RUN_GPUS);
	struct run_gpus request = { .driver = "cdi" };
	struct run_device d;

	if (!devices.count && !gpus.count)
		return;
	json_put_array(w, run_options[RUN_DEVICE].member);
	for (uint32_t i = 0; i < devices.count; i++) {
		(void)run_parse_device(slice_of(devices.items[i]), &d);
		if (d.is_cdi) {
			request.ids = strings_with(a, &request.ids, devices.items[i]);
			continue;
		}
		json_open_object(w);
		json_put_slice(w, "PathOnHost", d.source);
		json_put_slice(w, "PathInContainer", d.target);
		json_put_slice(w, "CgroupPermissions", d.permissions);
		json_close_object(w);
	}
	json_close_array(w);
	json_put_array(w, run_options[RUN_GPUS].member);
	if (request.ids.count)
		put_gpus_request(w, &request);
	for (uint32_t i = 0; i < gpus.count; i++) {
		(void)run_parse_gpus(a, slice_of(gpus.items[i]), &request);
		put_gpus_request(w, &request);
	}
	json_close_array(w);
}

static void put_run_option(struct arena *a, struct json_writer *w, enum run_id id,
			   const struct strings *values)
{
	const struct run_option *o = &run_options[id];
	struct slice first = slice_of(values->items[0]);
	int64_t n = 0;

	switch (o->kind) {
	case RUN_AS_FLAG:
		json_put_bool(w, o->member, slice_is(first, "true"));
		break;
	case RUN_AS_TEXT:
		json_put_slice(w, o->member, first);
		break;
	case RUN_AS_NUMBER:
	case RUN_AS_SIZE:
		(void)(o->kind == RUN_AS_SIZE ? size_parse(first, &n) : slice_to_i64(first, &n));
		json_put_i64(w, o->member, n);
		break;
	case RUN_AS_MASK:
		(void)run_parse_mask(first, &n);
		json_put_i64(w, o->member, n);
		break;
	case RUN_AS_PAIR:
	case RUN_AS_TMPFS:
		json_write_key(w, o->member);
		put_run_pairs(a, w, id, values);
		break;
	case RUN_AS_RATE:
	case RUN_AS_WEIGHT:
		json_write_key(w, o->member);
		put_disk_limits(w, id, values);
		break;
	case RUN_AS_RULE:
		json_put_strings(w, o->member, values->items, values->count);
		break;
	case RUN_AS_PLATFORM: /* only for the scheduler */
	case RUN_AS_DEVICE:
	case RUN_AS_GPUS:
	case RUN_AS_RELABEL:
	case RUN_AS_SECURITY:
	case RUN_AS_PORTS:
		break;
	}
}

/* Returns true for the security option systempaths=unconfined. The engine does not know it, so we
 * replace it by empty lists of masked and read-only paths, as Docker's clients do. */
static bool unmasks_paths(const char *option)
{
	return strcmp(option, "systempaths=unconfined") == 0 ||
	       strcmp(option, "systempaths:unconfined") == 0;
}

void container_run_put_host(struct arena *a, struct json_writer *w, const struct labels *labels)
{
	const struct strings security = run_get(a, labels, RUN_SECURITY);

	for (enum run_id id = 0; id < RUN_IDS; id++) {
		const struct strings values = run_get(a, labels, id);

		if (values.count && id != RUN_DOMAINNAME) /* Domainname belongs to Config instead */
			put_run_option(a, w, id, &values);
	}
	put_run_devices(a, w, labels);
	if (container_run_security(a, labels).count < security.count)
		json_write_members(w, SLICE("\"MaskedPaths\":[],\"ReadonlyPaths\":[]"));
}

struct strings container_run_security(struct arena *a, const struct labels *labels)
{
	struct strings all = run_get(a, labels, RUN_SECURITY);
	uint32_t count = 0;

	for (uint32_t i = 0; i < all.count; i++) {
		if (!unmasks_paths(all.items[i]))
			all.items[count++] = all.items[i];
	}
	return (struct strings){ all.items, count };
}

void container_run_put_exposed(struct arena *a, struct json_writer *w, const struct labels *labels,
			       const struct list *published)
{
	static const char *const protocols[] = { "tcp", "udp", "sctp" };
	const struct strings all = run_get(a, labels, RUN_EXPOSE);

	for (int protocol = 0; protocol <= PROTOCOL_SCTP && all.count; protocol++) {
		uint8_t *is_written = arena_new(a, UINT16_MAX + 1);
		struct run_ports r;

		for (uint32_t i = 0; i < published->count; i++) {
			const struct port_config *p = LIST_AT(published, struct port_config, i);

			is_written[(uint16_t)p->target_port] |= p->protocol == protocol;
		}
		for (uint32_t i = 0; i < all.count; i++) {
			if (run_parse_ports(slice_of(all.items[i]), &r) < 0 ||
			    !slice_is(r.protocol, protocols[protocol]))
				continue;
			for (uint64_t port = r.first; port <= r.last; port++) {
				if (is_written[port])
					continue;
				is_written[port] = 1;
				json_write_key(w, arena_printf(a, "%u/%s", (unsigned)port,
							       protocols[protocol]));
				json_write_raw(w, SLICE("{}"));
			}
		}
	}
}

const char *container_run_bind_options(struct arena *a, const struct labels *labels,
				       const struct mount *m)
{
	const char *propagation = m->bind_options ? m->bind_options->propagation : NULL;
	struct strings all;

	if (!slice_is(slice_of(m->type), "bind"))
		return NULL;
	all = run_get(a, labels, RUN_RELABEL);
	for (uint32_t i = 0; i < all.count; i++) {
		if (slice_equal(run_key(RUN_RELABEL, all.items[i]), slice_of(m->target)))
			return arena_printf(a, "%s,%s%s%s", m->read_only ? "ro" : "rw",
					    run_detail(RUN_RELABEL, all.items[i]).data,
					    propagation && *propagation ? "," : "",
					    propagation ? propagation : "");
	}
	if (persistent_creates_source(a, labels, m))
		return m->read_only ? "ro" : "rw";
	return NULL;
}
