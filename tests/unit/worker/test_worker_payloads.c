/* Secrets and configs that are templates: each task gets files of its own. */
#include <stdio.h>
#include <string.h>

#include "codec/base64.h"
#include "unit.h"
#include "worker_fake.h"

static struct fake node;

void fake_files(struct fake *f, const struct effect_task_files *x, struct event *done)
{
	snprintf(f->files_of, sizeof(f->files_of), "%.*s", SLICE_ARGS(x->task_id));
	f->files[0] = '\0';
	f->files_removed += x->count == 0;
	f->secret_files = 0;
	for (uint32_t i = 0; i < x->count; i++) {
		size_t n = strlen(f->files);

		snprintf(f->files + n, sizeof(f->files) - n, "%.*s\n",
			 SLICE_ARGS(x->files[i].content));
		f->secret_files += x->files[i].is_secret;
	}
	if (x->count)
		*done = (struct event){ .kind = EVENT_TASK_FILES,
					.task_files.task_id = slice_of(f->files_of) };
}

static void send_payload(const char *id, const char *text, int is_template)
{
	struct session_payload payload = { .id = id, .is_template = is_template };
	struct buf data;

	buf_init(&data, 4096);
	base64_encode(slice_of(text), &data);
	payload.data = buf_str(&data);
	fake_message(&node, &(struct session_order){ .payload = &payload });
	buf_done(&data);
}

/* Runs a task with the secret "s3", the config `text` and A=1, until nothing moves. */
static struct fake_status *run_with_config(const char *text)
{
	static struct payload_file secret_file = { "key", "0", "0", 0400 };
	static struct payload_file config_file = { "/etc/a", "0", "0", 0444 };
	static struct payload_reference secret = { .id = "s1", .name = "key",
						   .file = &secret_file };
	static struct payload_reference config = { .id = "c1", .name = "a", .file = &config_file };
	static const char *env[] = { "A=0", "A={{.Task.Slot}}" };
	static const struct container_spec spec = {
		.image = "app:1", .secrets = { &secret, 1 }, .configs = { &config, 1 },
		.env = { env, 2 },
	};
	struct fake_status *t;

	fake_init(&node);
	t = fake_task(&node, "t1", TASK_RUNNING);
	t->container_spec = &spec;
	fake_start(&node);
	send_payload("s1", "{{\377s3", 0);
	send_payload("c1", text, 1);
	fake_complete(&node);
	fake_run(&node, 500);
	return t;
}

TEST(a_config_can_be_a_template)
{
	struct fake_status *t = run_with_config("{{.Service.Name}}.{{.Task.Slot}} {{env \"A\"}} "
		"{{secret \"key\"}}{{if eq .Node.ID \"x\"}}no{{end}}");

	CHECK_STR(node.files, "{{\377s3\nweb.1 1 {{\377s3\n");
	CHECK_INT(node.secret_files, 2);	/* this config contains a secret */
	CHECK_INT(t->state, TASK_RUNNING);
	fake_done(&node);
}

TEST(an_error_in_a_template_is_the_tasks_error_and_quotes_no_secret)
{
	struct fake_status *t = run_with_config("\n{{secret (secret \"key\")}}");

	CHECK_STR(t->err, "a: template: line 2: a word does not exist for this task");
	CHECK(t->state > TASK_RUNNING);
	fake_done(&node);
}
