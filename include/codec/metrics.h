/* metrics.h - writes Prometheus' text format, version 0.0.4 (prometheus.io/docs/instrumenting/
 * exposition_formats). Pure.
 *
 * Begin a family, then write all of its samples. The buf reports errors.
 */
#ifndef SB_CODEC_METRICS_H
#define SB_CODEC_METRICS_H
#include "base/buf.h"

#define METRICS_TYPE "text/plain; version=0.0.4; charset=utf-8"

enum {
	METRICS_LABEL_MAX = 255,	/* bytes of a label's value; the rest is cut */
	METRICS_BUCKETS = 9,		/* 250 us to 4 s, each four times the last, and the rest */
};

struct metrics {
	struct buf *out;
	struct slice name;	/* private: of the current family */
	int is_micro;		/* private */
};

/* Zeroed at first. */
struct metrics_histogram {
	int64_t counts[METRICS_BUCKETS], sum_us;
};

/* Begins a family. about: "NAME TYPE Help text.", borrowed until the next family. If NAME contains
 * "_seconds" or "_load", the values of its samples are in millionths. */
void metrics_family(struct metrics *m, const char *about);
/* Writes a sample; value >= 0. labels: their names, separated by blanks, or "". One string follows
 * for each name; NULL counts as "". */
void metrics_sample(struct metrics *m, int64_t value, const char *labels, ...);
/* Writes a family with one sample, which has no labels. */
void metrics_single(struct metrics *m, const char *about, int64_t value);
/* Counts a duration. */
void metrics_observe(struct metrics_histogram *h, uint64_t us);
/* Writes a whole family of the type histogram. */
void metrics_histogram(struct metrics *m, const char *about, const struct metrics_histogram *h);
#endif
