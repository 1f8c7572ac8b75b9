/* Implements script.h. The Makefile defines the texts, from the files that script.h names. */
#include "applets/lib/cli/words.h"
#include "applets/machine/driver.h"
#include "applets/machine/script.h"

const char script_engine[] = SB_INSTALL_ENGINE;
const char script_setup[] = SB_CONFIGURE_ENGINE;
const char script_node[] = SB_SWARM_NODE;

const char *script_addresses(struct machine *m)
{
	return words_quote(m->arena, arena_printf(m->arena, "%s %s",
		driver_text(m, MACHINE_ADDRESS), driver_text(m, DRIVER_PRIVATE_ADDRESS)));
}

const char *script_for_first_boot(struct machine *m)
{
	return arena_printf(m->arena, "#!/bin/sh\nupgrade= install_url=%s\n%sengine\n",
		words_quote(m->arena, tree_text(m->config, "HostOptions.EngineOptions.InstallURL")),
		script_engine);
}
