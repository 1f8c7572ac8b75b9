/* Implements command_hints.h. tests/cli/help.tests checks that each command in this file exists. */
#include "applets/lib/cli/command_hints.h"
#include <string.h>
#include "applets/lib/cli/words.h"

const char command_hints_help[] =
	"Usage:  swarmbox [-H ADDRESS] COMMAND\n"
	"\n"
	"Run the project in this folder:\n"
	"  swarmbox init                          Make this host a swarm, once\n"
	"  swarmbox compose up --build --wait     Deploy compose.yaml, or a new release\n"
	"  swarmbox compose ps                    List its containers\n"
	"  swarmbox compose logs -f web           Follow a service's log\n"
	"  swarmbox compose history               List its releases\n"
	"  swarmbox compose rollback              Undo a bad release\n"
	"  swarmbox health                        Say what is wrong, and what to do\n"
	"The labels swarmbox.http.host and swarmbox.http.port give a service a domain.\n"
	"\n"
	"Back up everything each night, with the volumes:\n"
	"  swarmbox offsite enable DESTINATION    Save to a bucket, server or folder\n"
	"  swarmbox offsite run                   Save now\n"
	"  swarmbox offsite restore --stack shop  Bring the project shop's data back\n"
	"\n"
	"Add hosts:\n"
	"  swarmbox swarm join-token manager      Print the command for another host\n"
	"  swarmbox node ls                       List the hosts\n"
	"\n"
	"'swarmbox help compose up' explains one command.\n"
	"'swarmbox help --all' lists all, such as service, stack, volume and machine.\n";

#define OF_PROJECTS "swarmbox compose"

/* The first matching row is used. In `parents`, "swarmbox" means the top level. */
static const struct {
	const char *parents; /* the preceding commands, or NULL for any */
	const char *words, *commands;
} word_intentions[] = {
	{ OF_PROJECTS, "up deploy redeploy release apply", "'swarmbox compose up --build --wait'" },
	{ "compose", "update upgrade", "'swarmbox compose up --pull always --wait'" },
	{ OF_PROJECTS, "rollback undo revert", "'swarmbox compose rollback'" },
	{ OF_PROJECTS, "history releases revisions", "'swarmbox compose history'" },
	{ OF_PROJECTS, "shell sh", "'swarmbox compose exec SERVICE sh'" },
	{ OF_PROJECTS, "log", "'swarmbox compose logs'" },
	{ "compose", "diff plan", "'swarmbox compose --dry-run up'" },
	{ "swarmbox", "ps", "'swarmbox compose ps' or 'docker ps'" },
	{ "swarmbox", "restart", "'swarmbox compose restart SERVICE' or 'docker restart'" },
	{ "swarmbox", "start", "'swarmbox compose start SERVICE' or 'docker start'" },
	{ "swarmbox", "stop", "'swarmbox compose stop SERVICE' or 'docker stop'" },
	{ "swarmbox", "exec", "'swarmbox compose exec SERVICE sh' or 'docker exec'" },
	{ "swarmbox", "build", "'swarmbox compose build' or 'docker build'" },
	{ "swarmbox", "rm remove delete", "'swarmbox compose down SERVICE' or 'docker rm'" },
	{ "swarmbox", "update", "'swarmbox compose up --pull always' or 'swarmbox upgrade'" },
	{ "swarmbox", "ls list projects apps", "'swarmbox compose ls'" },
	{ "swarmbox node", "drain", "'swarmbox node update --availability drain NODE'" },
	{ "node", "add", "'swarmbox swarm join-token worker'" },
	{ "stack", "logs", "'swarmbox service logs SERVICE'" },
	{ "volume", "backup save snapshot", "'swarmbox offsite run' or 'swarmbox volume export'" },
	{ "volume", "restore", "'swarmbox offsite restore' or 'swarmbox volume import'" },
	{ "secret", "update edit set", "'swarmbox secret rotate'" },
	{ "offsite", "stop off", "'swarmbox offsite cancel' or 'swarmbox offsite disable'" },
	{ "offsite", "start", "'swarmbox offsite run' or 'swarmbox offsite enable'" },
	{ "offsite", "init setup on", "'swarmbox offsite enable'" },
	{ "offsite", "logs", "'swarmbox offsite status'" },
	{ NULL, "backup snapshot", "'swarmbox offsite run'" },
	{ NULL, "backups snapshots", "'swarmbox offsite ls'" },
	{ NULL, "restore", "'swarmbox offsite restore'" },
	{ "compose", "status", "'swarmbox compose ps' or 'swarmbox health'" },
	{ NULL, "status", "'swarmbox health'" },
};

static const struct {
	const char *path, *remark;
} misuse_intentions[] = {
	{ "swarmbox logs", " (this is the node's own log; for a service's, use "
			   "'swarmbox compose logs SERVICE' or 'swarmbox service logs SERVICE')" },
	{ "swarmbox backup", " (this command saves no volumes: 'swarmbox offsite run' saves them, "
			     "and 'swarmbox offsite restore' restores them)" },
	{ "swarmbox restore", " (this command restores no volumes: use 'swarmbox offsite "
			      "restore')" },
};

const char *command_hints_of_word(const char *parent, const char *word)
{
	for (size_t i = 0; i < sizeof(word_intentions) / sizeof(*word_intentions); i++) {
		const char *parents = word_intentions[i].parents;

		if ((!parents || words_have(parents, slice_of(*parent ? parent : "swarmbox"))) &&
		    words_have(word_intentions[i].words, slice_of(word)))
			return word_intentions[i].commands;
	}
	return NULL;
}

const char *command_hints_of_misuse(const char *path)
{
	for (size_t i = 0; i < sizeof(misuse_intentions) / sizeof(*misuse_intentions); i++)
		if (strcmp(misuse_intentions[i].path, path) == 0)
			return misuse_intentions[i].remark;
	return "";
}
