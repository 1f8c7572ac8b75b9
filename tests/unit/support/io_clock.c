/* Implements io_clock.h. The linker then takes nothing from core/io/clock.c. */
#include "io_clock.h"
#include <assert.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include "unit.h"

struct shared_clock {
	_Atomic uint64_t stopped_us; /* the time at which it stopped, or 0 while the clock runs */
	_Atomic uint64_t behind_us; /* the system's clock minus this one, modulo 2^64 */
};

static struct shared_clock *shared;
static uint64_t used_at_stop_us;

__attribute__((constructor)) static void share_clock(void)
{
	shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1,
		      0);
	if (shared == MAP_FAILED)
		abort();
}

static uint64_t system_ns(clockid_t clock)
{
	struct timespec t;

	if (clock_gettime(clock, &t) < 0)
		abort();
	return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
}

uint64_t clock_now_us(void)
{
	uint64_t stopped_us = shared->stopped_us;

	return stopped_us ? stopped_us : system_ns(CLOCK_MONOTONIC) / 1000 - shared->behind_us;
}

uint64_t clock_now_ms(void)
{
	return clock_now_us() / 1000;
}

uint64_t clock_used_us(void)
{
	return shared->stopped_us ? used_at_stop_us : system_ns(CLOCK_THREAD_CPUTIME_ID) / 1000;
}

int64_t clock_wall_ns(void)
{
	return (int64_t)system_ns(CLOCK_REALTIME);
}

void io_clock_stop(void)
{
	used_at_stop_us = clock_used_us();
	shared->stopped_us = clock_now_us();
	unit_after_test(io_clock_resume);
}

void io_clock_resume(void)
{
	shared->behind_us = system_ns(CLOCK_MONOTONIC) / 1000 - clock_now_us();
	shared->stopped_us = 0;
}

void io_clock_advance(uint64_t by_ms)
{
	assert(shared->stopped_us);
	shared->stopped_us += by_ms * 1000;
}

void io_clock_turn(struct loop *l, int timeout_ms)
{
	uint64_t since_ns = system_ns(CLOCK_MONOTONIC);
	uint64_t most_us = (uint64_t)timeout_ms * 1000;
	uint64_t took_us;

	assert(shared->stopped_us);
	if (loop_turn(l, timeout_ms, NULL) < 0)
		abort();
	took_us = (system_ns(CLOCK_MONOTONIC) - since_ns) / 1000;
	shared->stopped_us += took_us < most_us ? took_us : most_us;
}
