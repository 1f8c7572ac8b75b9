/*
 * Computes RSA signatures for TLS handshakes in a thread, one after the other, while the loop
 * serves other clients. Client addresses take turns: the queue has one handshake of each address,
 * and that address's other handshakes wait behind it.
 *
 * A sandboxed process cannot start a thread. So the thread starts before lb enters its sandbox, and
 * then restricts itself further: it can open no file and no socket.
 */
#include "applets/lb/edge/main_wire.h"
#include "base/mem.h"
#include "io/background.h"

/* A handshake in the queue. */
struct lb_signing {
	struct lb_signing *next, *behind; /* behind: the next one from the same address */
	uint64_t source;
	struct wire *wire; /* NULL if the connection was closed */
	struct tls_channel *channel; /* set, and owned, while the thread has it */
};

struct lb_signer {
	struct background thread;
	struct lb_app *app;
	struct lb_signing *first, **last;
	struct map latest; /* client address -> its newest waiting handshake */
	int must_confine;
};

static int run_signer_job(void *context)
{
	const struct lb_signer *s = context;

	if (s->must_confine)
		sandbox_confine(0);
	else if (s->first)
		channel_sign(s->first->channel);
	return 0;
}

static void queue_signing(struct lb_signer *s, struct lb_signing *g)
{
	*s->last = g;
	s->last = &g->next;
}

static void remove_first_signing(struct lb_signer *s)
{
	struct lb_signing *g = s->first;

	s->first = g->next;
	if (!s->first)
		s->last = &s->first;
	if (g->behind)
		queue_signing(s, g->behind);
	else
		map_remove(&s->latest, map_id_key(&g->source));
	mem_free(g);
}

static void begin_next_signing(struct lb_signer *s)
{
	if (s->thread.busy)
		return;
	while (s->first && !s->first->wire)
		remove_first_signing(s);
	if (!s->first)
		return;
	s->first->channel = s->first->wire->tls;
	(void)background_begin(&s->thread); /* cannot fail, because the thread exists already */
}

static void on_signer_done(void *context, int error)
{
	struct lb_signer *s = context;
	struct wire *w;

	(void)error;
	if (!s->first)
		return;
	w = s->first->wire;
	if (!w)
		channel_free(s->first->channel);
	remove_first_signing(s);
	begin_next_signing(s);
	if (!w)
		return;
	w->signing = NULL;
	wire_resume_handshake(s->app, w);
	w->watch.call(&w->watch, EPOLLOUT);
}

void lb_start_signer(struct lb_app *app)
{
	struct lb_signer *s = mem_new(sizeof(*s));

	s->app = app;
	map_init(&s->latest);
	s->last = &s->first;
	background_init(&s->thread, &app->loop, run_signer_job, on_signer_done, s);
	s->thread.is_apart = 1;
	if (background_begin(&s->thread) < 0) {
		mem_free(s);
		return;
	}
	background_wait(&s->thread);
	app->signer = s;
}

void lb_confine_signer(struct lb_app *app)
{
	struct lb_signer *s = app->signer;

	if (!s)
		return;
	s->must_confine = 1;
	(void)background_begin(&s->thread); /* cannot fail, because the thread exists already */
	background_wait(&s->thread);
	s->must_confine = 0;
}

void signer_add(struct lb_signer *s, struct wire *w)
{
	struct lb_signing *g = mem_new(sizeof(*g)), *before;

	*g = (struct lb_signing){ .source = w->source, .wire = w };
	w->signing = g;
	before = map_set(&s->latest, map_id_key(&g->source), g);
	if (before)
		before->behind = g;
	else
		queue_signing(s, g);
	begin_next_signing(s);
}

int signer_remove(struct wire *w)
{
	w->signing->wire = NULL;
	return w->signing->channel != NULL;
}
