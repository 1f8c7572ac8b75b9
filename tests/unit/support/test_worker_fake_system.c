/* What the fake engine says about itself and a container, see worker_fake.h. */
#include "codec/base64.h"
#include "worker_fake.h"
#include <stdio.h>
#include <string.h>
#include "applets/lib/engine/container.h"

int fake_describe(const struct fake *f, const char *target, char *out, size_t size)
{
	if (strcmp(target, "/_ping") == 0)
		snprintf(out, size, "OK");
	else if (strcmp(target, "/version") == 0)
		snprintf(out, size,
			 "{'ApiVersion':'%s','MinAPIVersion':'1.12','Components':[{'Name':'%s'}]}",
			 f->api_version, f->podman ? "Podman Engine" : "Engine");
	else if (strcmp(target, "/info") == 0)
		snprintf(out, size,
			 "{'ServerVersion':'20.10','NCPU':2,'MemTotal':1000,"
			 "'Architecture':'x86_64','OSType':'linux'}");
	else
		return 0;
	return 1;
}

int fake_logged(const struct fake *f, const char *begin)
{
	int n = 0;

	for (const char *line = f->log; line && *line; line = strchr(line, '\n')) {
		line += *line == '\n';
		n += strncmp(line, begin, strlen(begin)) == 0;
		if (!*line)
			break;
	}
	return n;
}

int fake_inspect(const struct fake_container *c, char *out, size_t size)
{
	char health[64] = "", network[64] = "";

	if (c->is_connected)
		snprintf(network, sizeof(network), "'name-n1':{'MacAddress':'%s'}",
			 c->mac ? c->mac : "");
	if (c->health)
		snprintf(health, sizeof(health), ",'Health':{'Status':'%s','FailingStreak':%d}",
			 c->health, strcmp(c->health, "unhealthy") == 0 ? 3 : 0);
	snprintf(out, size,
		 "{'Id':'%s','State':{'Status':'%s','Pid':%d,'ExitCode':%d%s%s},"
		 "'Config':{'Labels':{'" LABEL_TASK_ID "':'%s'}},'NetworkSettings':{"
		 "'Ports':{},'Networks':{%s}}}",
		 c->id, c->state, strcmp(c->state, "running") ? 0 : 77, c->exit_code, health,
		 strcmp(c->state, "paused") ? "" : ",'Paused':true", c->task, network);
	return 200;
}

void fake_take_log(struct fake *f, const struct session_log *log, struct slice frames)
{
	struct buf b;

	buf_init(&b, FAKE_TEXT);
	base64_decode(slice_of(log->data), &b);
	if (frames.len)
		buf_printf(&b, "%ju+", (uintmax_t)log->id);
	strncat(f->logged, buf_str(&b), sizeof(f->logged) - strlen(f->logged) - 1);
	buf_done(&b);
	if (!log->end)
		return;
	f->log_ended++;
	f->logs_broken += log->is_broken;
	snprintf(f->log_err, sizeof(f->log_err), "%s", log->err ? log->err : "");
}
