/* Implements small_swarm_hash. Each generation, step, content and folder is hashed only by how it
 * compares with the others of its kind, and each time only by its age. */
#include "small_swarm.h"

enum { VALUES_MAX = 200 };
enum kind { GENERATION, STEP, CONTENT, FOLDER, KINDS };

struct hasher {
	uint64_t sum;
	int64_t wall_ns;
	uint64_t seen[KINDS][VALUES_MAX];
	int counts[KINDS];
};

static void add_number(struct hasher *h, uint64_t n)
{
	h->sum = (h->sum ^ n) * UINT64_C(0x9e3779b97f4a7c15);
	h->sum ^= h->sum >> 29;
}

static void add_relative(struct hasher *h, enum kind kind, uint64_t n)
{
	add_number(h, n != 0);
	for (int i = 0; n && i < h->counts[kind]; i++) {
		const uint64_t other = h->seen[kind][i];

		if (other == n) {
			add_number(h, 4);
			return;
		}
		if (kind == CONTENT)
			add_number(h, ((other & n) == n) + 2U * ((other & n) == other));
		else
			add_number(h, kind != FOLDER && other < n);
	}
	if (n && h->counts[kind] < VALUES_MAX)
		h->seen[kind][h->counts[kind]++] = n;
}

static uint64_t number_of_text(const char *text)
{
	uint64_t n = 0;

	while (text && *text)
		n = 131 * n + (unsigned char)*text++;
	return n;
}

static void add_age(struct hasher *h, int64_t at_ns)
{
	add_number(h, !at_ns ? 0 : h->wall_ns - at_ns < 10 * SECOND_NS ? 1 : 2);
}

static void add_mark(struct hasher *h, uint64_t generation, uint64_t step)
{
	add_relative(h, GENERATION, generation);
	add_relative(h, STEP, step);
}

static void add_copy(struct hasher *h, const char *folder, const struct volume_copy *c)
{
	add_relative(h, FOLDER, number_of_text(folder));
	add_number(h, c ? 1U + 2U * !c->err + 4U * !c->is_final + 8U * !c->copied_at : 0);
	if (!c)
		return;
	add_number(h, number_of_text(c->peer));
	add_mark(h, c->generation, c->step);
	add_age(h, c->lost_at);
}

static void add_operation(struct hasher *h, const struct volume *v)
{
	add_number(h, !v->move + 2U * !v->import + 4U * !v->arrival + 8U * !v->import_node);
	if (v->move) {
		add_number(h, number_of_text(v->move->to) + 1000000U * !v->move->is_automatic);
		add_age(h, v->move->failed_at);
		add_copy(h, NULL, &v->move->copy);
	}
	if (v->arrival) {
		add_relative(h, FOLDER, number_of_text(v->arrival->folder));
		add_mark(h, v->arrival->generation, v->arrival->step);
		add_number(h, number_of_text(v->arrival->from) + 1000000U * !v->arrival->loss);
	}
}

static void add_record(struct hasher *h, const struct volume *v)
{
	add_mark(h, v->generation, 0);
	add_relative(h, GENERATION, v->since);
	add_relative(h, GENERATION, v->lineage);
	add_number(h, v->era + 4 * v->set.count + 16 * v->finds.count + 128U * !v->is_released);
	add_number(h,
		   v->loss ? 1 + (uint64_t)v->loss->cause + 8 * number_of_text(v->loss->host) : 0);
	add_age(h, v->failed_at);
	add_copy(h, v->folder, v->copy);
	add_copy(h, v->former ? v->former->folder : NULL, v->former ? &v->former->copy : NULL);
	add_number(h, v->displaced ? number_of_text(v->displaced->node_id) : 0);
	add_operation(h, v);
	for (int i = 0; i <= SMALL_HOSTS; i++) {
		const struct volume_holder *o =
			volume_holder(v, i < SMALL_HOSTS ? small_host_names[i] : "lost");

		add_number(h, o ? 1 + (uint64_t)o->standing + 8U * !o->is_seen +
					      16U * !o->is_empty + 32U * !o->err :
				  0);
		add_mark(h, o ? o->generation : 0, o ? o->step : 0);
	}
}

static void add_disks(struct hasher *h, const struct small_disk *disks)
{
	for (int v = 0; v < SMALL_VOLUMES; v++) {
		add_number(h, (uint64_t)disks[v].exists);
		add_relative(h, CONTENT, disks[v].content);
	}
}

static void add_host(struct hasher *h, const struct small_host *host)
{
	add_number(h, !host->is_down + 2U * !host->is_drained + 4U * !host->is_removed +
			      8 * host->counted_era);
	add_age(h, host->is_down && host->node ? object_meta(host->node)->updated_at : 0);
	add_disks(h, host->disks);
	for (int v = 0; v < SMALL_VOLUMES; v++) {
		add_mark(h, host->disks[v].generation, host->disks[v].step);
		add_relative(h, GENERATION, host->disks[v].line);
	}
	for (const struct small_copy *c = host->copies; c < host->copies + SMALL_COPIES; c++) {
		if (!c->folder)
			continue;
		add_relative(h, FOLDER, number_of_text(c->folder));
		add_mark(h, c->generation, c->step);
		add_disks(h, c->volumes);
	}
}

uint64_t small_swarm_hash(const struct small_swarm *w)
{
	struct hasher h = { .wall_ns = w->wall_ns };

	add_number(&h, w->era + 4U * !w->is_copied + 8U * !w->is_stopped +
			       16 * (uint64_t)w->mounts + 64 * (uint64_t)(w->runs_on + 1));
	for (int v = 0; v < SMALL_VOLUMES; v++) {
		add_number(&h, !w->has_consent[v] + 2U * !w->may_fail_over[v] +
				       4U * !w->records[v] + 8U * !w->is_warned[v]);
		add_relative(&h, CONTENT, w->newest[v]);
		if (w->records[v])
			add_record(&h, small_swarm_record(w, v));
	}
	for (int i = 0; i < SMALL_HOSTS; i++)
		add_host(&h, &w->hosts[i]);
	return h.sum;
}
