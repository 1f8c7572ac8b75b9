/* The host's accept_ra, in a folder that stands for /proc/sys/net. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "applets/daemon/host/adverts.h"
#include "io/file.h"
#include "scratch.h"
#include "unit.h"

static char adverts_folder[SCRATCH_PATH];

static void end_adverts_test(void)
{
	scratch_remove(adverts_folder);
}

static void set_kernel_setting(const char *interface, const char *name, const char *value)
{
	char path[2 * SCRATCH_PATH];

	(void)snprintf(path, sizeof(path), "%s/ipv6/conf/%s", adverts_folder, interface);
	CHECK_INT(file_mkdirs(path, 0700, NULL), 0);
	scratch_write(scratch_file(path, name), value, strlen(value));
}

/* Returns the last value that was written. In a plain file, a new value is appended to the old
 * one. */
static int read_accept_ra(const char *interface)
{
	char name[64], *text;
	size_t n;
	int value;

	(void)snprintf(name, sizeof(name), "ipv6/conf/%s/accept_ra", interface);
	text = scratch_read(scratch_file(adverts_folder, name), &n);
	value = text[n - 2] - '0';
	free(text);
	return value;
}

static void boot_test_host(const char *forwarding)
{
	set_kernel_setting("all", "forwarding", forwarding);
	set_kernel_setting("test-wan.7", "accept_ra", "1\n");
	set_kernel_setting("test-off", "accept_ra", "0\n");
	set_kernel_setting("sb-1", "accept_ra", "1\n");
}

static void begin_adverts_test(const char *forwarding)
{
	scratch_make(adverts_folder);
	unit_after_test(end_adverts_test);
	boot_test_host(forwarding);
	adverts_keep(adverts_folder, adverts_folder);
}

TEST(a_host_takes_advertisements_again_after_a_boot_with_forwarding)
{
	begin_adverts_test("0\n");
	CHECK_INT(read_accept_ra("test-wan.7"), 2);
	boot_test_host("1\n");
	set_kernel_setting("test-new", "accept_ra", "1\n");
	adverts_keep(adverts_folder, adverts_folder);
	CHECK_INT(read_accept_ra("test-wan.7"), 1);
	adverts_restore(adverts_folder, adverts_folder);
	CHECK_INT(read_accept_ra("test-wan.7"), 2);
	CHECK_INT(read_accept_ra("test-off"), 0);
	CHECK_INT(read_accept_ra("test-new"), 1);
	CHECK_INT(read_accept_ra("sb-1"), 1);
}

TEST(an_interface_is_not_forgotten_in_a_boot_without_forwarding)
{
	begin_adverts_test("0\n");
	boot_test_host("0\n");
	set_kernel_setting("test-wan.7", "accept_ra", "2\n"); /* as adverts_restore leaves it */
	adverts_keep(adverts_folder, adverts_folder);
	boot_test_host("1\n");
	adverts_restore(adverts_folder, adverts_folder);
	CHECK_INT(read_accept_ra("test-wan.7"), 2);
}

TEST(a_router_goes_on_ignoring_advertisements)
{
	begin_adverts_test("1\n");
	adverts_restore(adverts_folder, adverts_folder);
	CHECK_INT(read_accept_ra("test-wan.7"), 1);
}
