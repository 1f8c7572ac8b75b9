// What operators can do to services and stacks. A project's buttons run `swarmbox compose`.

/* global h, confirmed, count, dated, isJob, nameOf, nodeOf, post, shortImage, stackOf, swarm, tasksOf */
/* global authorOfRevision, awaitAudited, awaitReplicas, awaitRun, withCommands */

const TASKS_LISTED = 10;

function isOneOff(service) {
	return service.labels["com.docker.compose.oneoff"] === "True";
}

function projectOf(service) {
	return !isOneOff(service) && service.labels["com.docker.compose.project"];
}

function warningList(texts) {
	return texts.map(text => h("p.card.banner.busy", withCommands(text)));
}

const COMPOSE_VERBS = {
	restart:
		"These containers restart, and keep their files, image and settings. Dependencies go first, and the replicas of a service take turns.",
	stop: "These containers stop in this order. They keep their files, and stay stopped until a start.",
	start: "These containers start in this order, with their files."
};

function isSuspended(service) {
	return service.job?.state === "suspended";
}

function hasSchedule(service) {
	return service.job?.next > 0;
}

// Between its runs a job has no container, so the dry run does not mention it.
function scheduleLines(verb, members) {
	if (verb === "stop")
		return members.filter(hasSchedule).map(s => h("p", "The schedule of ", h("b", s.name), " is suspended until a start."));
	return members.filter(isSuspended).map(s => h("p", "The suspended job ", h("b", s.name), " is resumed."));
}

// A dry run prints "DRY-RUN MODE - Container NAME Stopping" as each container's turn comes.
function composeButton(label, members, service) {
	const verb = label.toLowerCase(),
		project = projectOf(members[0]),
		key = service?.labels["com.docker.compose.service"];
	const path =
		`swarm/projects/${encodeURIComponent(project)}/compose?do=${verb}` +
		(service ? `&service=${encodeURIComponent(key)}` : "");
	return confirmed(label, service?.name ?? project, async () => {
		const {Output} = await (await post(`${path}&dry-run=1`)).json();
		const names = [...Output.matchAll(/Container (\S+) \w+ing$/gm)].map(found => found[1]);
		const schedules = scheduleLines(verb, members),
			hasEffect = names.length + schedules.length > 0;
		return {
			path: hasEffect && path,
			explanation: [
				names.length > 0 && [h("p", COMPOSE_VERBS[verb]), h("ol", names.map(name => h("li", name)))],
				schedules,
				!hasEffect && h("p", `There is no container to ${verb}.`),
				warningList(Output.match(/^warning: .*/gm) ?? []),
				h("code", `swarmbox compose -p ${project} ${verb} ${key ?? ""}`)
			]
		};
	});
}

function canStart(s) {
	if (isJob(s)) return isSuspended(s);
	return s.stopped > 0 || s.completed > 0 || tasksOf(s).some(t => /^(exited|created)$/.test(t.state));
}

function canStop(s) {
	return isJob(s) ? hasSchedule(s) || s.running > 0 : s.desired > (s.stopped ?? 0);
}

// members: the services that the buttons are about. only: the service, if not the whole project.
function projectButtons(members, only) {
	return [
		!(only && isJob(only)) && composeButton("Restart", members, only),
		members.some(canStop) && composeButton("Stop", members, only),
		members.some(canStart) && composeButton("Start", members, only)
	];
}

function changeLine({Service, What, Image, NewImage, Replicas, NewReplicas}) {
	const what = Replicas === NewReplicas ? What : What.replace(/^replicas/, `$& ${Replicas} → ${NewReplicas}`);
	const images = [Image, NewImage].filter(Boolean).map(shortImage);
	return h(
		"li",
		h("b", Service),
		`: ${what}`,
		Image !== NewImage && h("", h("code", images.join(" → ")))
	);
}

// The `from` parameter prevents the button from undoing a deploy that the confirmation dialog has
// not shown.
async function planRollback(revisions, to) {
	const path = `swarm/stacks/${encodeURIComponent(revisions[0].Stack)}/rollback?${to ? `to=${to}&` : ""}`;
	const {From, To, Changes, Warnings} = await (await post(`${path}check=1`)).json();
	const target = revisions.find(r => r.Revision === To);
	return {
		path: `${path}from=${From}`,
		explanation: [
			h(
				"p",
				`The whole stack returns from revision ${From} to `,
				h("b", `revision ${To}`),
				target && ` of ${dated(Date.parse(target.CreatedAt))}`,
				target?.By && ` by ${authorOfRevision(target)}`,
				Changes.length ? ". This changes:" : ". No service changes."
			),
			Changes.length > 0 && h("ul", Changes.map(changeLine)),
			target?.Outcome === "failed" && warningList([`Revision ${To} has failed: ${target.Message}`]),
			warningList(Warnings),
			h("small", "Volumes, secrets and one-off services stay as they are.")
		]
	};
}

// Returns the "Roll back" button, if a rollback is possible. `revisions` is undefined until they
// are loaded. Without `to`, the button chooses the revision like `swarmbox compose rollback`, which
// refuses to undo a rollback.
function rollbackButton(revisions, to) {
	const newest = revisions?.at(-1);
	return (
		revisions?.length > 1 &&
		(to > 0 || !newest.Restores || newest.Outcome === "failed") &&
		confirmed("Roll back", to ? `${newest.Stack} to revision ${to}` : newest.Stack, () =>
			planRollback(revisions, to)
		)
	);
}

// Resolves to the managers' dry run of an action on a service, with the `path` that carries it out.
async function checkAct(service, act) {
	const path = `swarm/act/${service.id}`;
	return {...(await (await post(`${path}?check=${act}`)).json()), path: `${path}?do=${act}`};
}

// heading: what becomes of the service's tasks, if it has any.
function taskList(service, heading) {
	const tasks = tasksOf(service).filter(t => t.active && nodeOf(t)).sort((a, b) => a.slot - b.slot);
	return (
		tasks.length > 0 && [
			h("p", heading),
			h(
				"ul",
				tasks.slice(0, TASKS_LISTED).map(t => h("li", `${nameOf(t)} on ${nodeOf(t).name}`)),
				tasks.length > TASKS_LISTED && h("li", `and ${tasks.length - TASKS_LISTED} more`)
			)
		]
	);
}

const REPLACED_WORDS = "A rolling update replaces these tasks. Their files outside volumes are lost.";

function replicasPlan(service, {path, Warnings}, ...explanation) {
	const before = swarm.service.get(service.id),
		tasks = tasksOf(service);
	return {path, awaitOutcome: () => awaitReplicas(before, tasks), explanation: [explanation, warningList(Warnings)]};
}

function scaleEffect(s, from, to) {
	if (to === from) return "Enter the new number.";
	if (to > from) return s.wish === "stop" ? "" : `This starts ${count(to - from, "task")}.`;
	return `This stops and removes ${to ? count(from - to, "task") : "all of them"}. Their files outside volumes are lost.`;
}

function scaleButton(s) {
	const field = {label: "Replicas", type: "number", min: 0, max: 10000, required: true, value: s.desired};
	async function plan(replicas) {
		const check = await checkAct(s, `scale&replicas=${replicas}`);
		return replicasPlan(
			s,
			{...check, path: check.Replicas !== replicas && check.path},
			h("p", `The service has ${count(check.Replicas, "replica")}. ${scaleEffect(s, check.Replicas, replicas)}`),
			s.wish === "stop" && h("p", "It is stopped, and stays so: new replicas run only after its next start.")
		);
	}
	return confirmed("Scale", s.name, plan, field);
}

async function planServiceRollback(s) {
	const check = await checkAct(s, "rollback");
	return replicasPlan(
		s,
		check,
		h("p", "The service returns to the version before its last change. ", check.What ? "This changes:" : "That was a restart, so no setting changes."),
		check.What && h("ul", changeLine(check)),
		check.ReplacesTasks && taskList(s, REPLACED_WORDS)
	);
}

function actButton(s, label, act, explain, awaitOutcome) {
	return confirmed(label, s.name, async () => {
		const {path, Warnings} = await checkAct(s, act);
		const before = swarm.service.get(s.id);
		return {path, awaitOutcome: () => awaitOutcome(before), explanation: [explain(), warningList(Warnings)]};
	});
}

function runButton(job) {
	const explain = () => [h("p", "The job runs now."), job.job.state !== "idle" && taskList(job, "The new run replaces these tasks:")];
	return !isSuspended(job) && actButton(job, "Run", "restart", explain, awaitRun);
}

// The buttons for a service that does not belong to a project.
function restartButtons(s) {
	const start = () => h("p", isJob(s) ? "The suspended job is resumed." : "The stopped containers start, with their files.");
	const restart = () => taskList(s, REPLACED_WORDS) || h("p", "The service has no task to replace.");
	return [
		!isJob(s) && actButton(s, "Restart", "restart", restart, () => awaitAudited(s, "restart")),
		(isSuspended(s) || s.stopped > 0) && actButton(s, "Start", "start", start, () => awaitAudited(s, "start"))
	];
}

// The service of a `compose run` belongs to the command that waits for it.
// eslint-disable-next-line no-unused-vars -- views.js is in the same script
function serviceButtons(s, revisions) {
	return (
		!isOneOff(s) && [
			s.mode === "replicated" && !s.labels["swarmbox.autoscale"] && scaleButton(s),
			isJob(s) && runButton(s),
			projectOf(s) ? projectButtons([s], s) : restartButtons(s),
			stackOf(s) ? rollbackButton(revisions) : s.previous > 0 && confirmed("Roll back", s.name, () => planServiceRollback(s))
		]
	);
}
