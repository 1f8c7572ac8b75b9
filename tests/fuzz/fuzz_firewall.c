/* Uses the input as the firewalls' output and as the kernel's list of rules. Only a firewall that
 * appears in the text can close a port. A port that ufw closes for nodes must also be closed for
 * clients. */
#include <stdint.h>
#include <string.h>
#include "fuzz.h"
#include "applets/lib/net/firewall.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice text = { (const char *)data, size };
	enum firewall_kind kind =
		firewall_closes(text, &(struct firewall_port){ "tcp", 80, 1, IP_V4 });
	struct buf out;

	fuzz_require(kind != FIREWALL_UFW || memmem(data, size, "ufw", 3));
	fuzz_require(kind != FIREWALL_FIREWALLD || memmem(data, size, "firewalld", 9));
	fuzz_require(kind != FIREWALL_UFW ||
		     firewall_closes(text, &(struct firewall_port){ "tcp", 80, 0, IP_V4 }) !=
			     FIREWALL_NONE);
	fuzz_require(
		firewall_other_zone(text, &(struct firewall_port){ "tcp", 80, 0, IP_V4 }).len <=
		size);
	if (firewall_has_vrrp_user(text))
		(void)firewall_closes(text, &(struct firewall_port){ "vrrp", 0, 1, IP_V4 });
	buf_init(&out, 1 << 24);
	firewall_open_docker(IP_V4, text, &out);
	buf_done(&out);
	return 0;
}
