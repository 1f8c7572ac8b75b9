// What operators can do to nodes, services and stacks. A project's buttons run `swarmbox compose`.

/* global h, confirmed, count, dated, isJob, login, post, shortImage, stackOf, tasksOf */
/* global authorOfRevision, request, sleep */

function isOneOff(service) {
	return service.labels["com.docker.compose.oneoff"] === "True";
}

function projectOf(service) {
	return !isOneOff(service) && service.labels["com.docker.compose.project"];
}

function actButton(object, label, what, ...explanation) {
	return confirmed(label, object.name, () => ({
		path: `swarm/act/${object.id}?do=${what}`,
		explanation: explanation.map(part => (part.tag ? part : h("p", part)))
	}));
}

function warningList(texts) {
	return texts.map(text => h("p.card.banner.busy", text));
}

const COMPOSE_VERBS = {
	restart: "These containers restart in this order. They keep their files, image and settings.",
	stop: "These containers stop in this order. They keep their files, and stay stopped until a start.",
	start: "These containers start in this order, with their files."
};

// A dry run prints "DRY-RUN MODE - Container NAME Stopping" as each container's turn comes.
function composeButton(label, project, service) {
	const verb = label.toLowerCase(),
		key = service?.labels["com.docker.compose.service"];
	const path =
		`swarm/projects/${encodeURIComponent(project)}/compose?do=${verb}` +
		(service ? `&service=${encodeURIComponent(key)}` : "");
	return confirmed(label, service?.name ?? project, async () => {
		const {Output} = await (await post(`${path}&dry-run=1`)).json();
		const names = [...Output.matchAll(/Container (\S+) \w+ing$/gm)].map(found => found[1]);
		return {
			path: names.length > 0 && path,
			isAwaited: true,
			explanation: [
				h("p", names.length ? COMPOSE_VERBS[verb] : `There is no container to ${verb}.`),
				names.length > 0 && h("ol", names.map(name => h("li", name))),
				warningList(Output.match(/^warning: .*/gm) ?? []),
				h("code", `swarmbox compose -p ${project} ${verb} ${key ?? ""}`)
			]
		};
	});
}

// members: the services that the buttons are about. only: the service, if not the whole project.
function projectButtons(members, only) {
	const project = projectOf(members[0]);
	const rests = s =>
		s.stopped > 0 || s.completed > 0 || tasksOf(s).some(t => /^(exited|created)$/.test(t.state));
	const kept = members.filter(s => !isJob(s));
	return [
		composeButton("Restart", project, only),
		kept.some(s => s.desired > (s.stopped ?? 0)) && composeButton("Stop", project, only),
		kept.some(rests) && composeButton("Start", project, only)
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

// `from` keeps the button from undoing a deploy that its confirmation has not shown.
async function planRollback(revisions, to) {
	const path = `swarm/stacks/${encodeURIComponent(revisions[0].Stack)}/rollback?${to ? `to=${to}&` : ""}`;
	const {From, To, Changes, Warnings} = await (await post(`${path}check=1`)).json();
	const target = revisions.find(r => r.Revision === To);
	return {
		path: `${path}from=${From}&detach=1`,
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

// revisions: undefined until they are known. Without `to`, the target is that of `swarmbox compose
// rollback`, which refuses to undo a rollback.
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

function scaleButton(s) {
	const field = {name: "replicas", type: "number", min: 0, max: 10000, required: true};
	const effect =
		s.wish === "stop"
			? "It is stopped, and stays so: new replicas run only after its next start."
			: "Tasks start or are removed to reach the new number.";
	return actButton(
		s,
		"Scale",
		"scale",
		`The service has ${count(s.desired, "replica")}. ${effect}`,
		h("label", "Replicas", h("input", {...field, value: s.desired}))
	);
}

const OUTCOME_POLL_MS = 1000,
	OUTCOME_WAIT_MS = 3600000; // then the leader adds no outcome either

// Returns the word for the restart's end once the audit log has it, or throws its failure.
async function awaitRestart(s) {
	const filters = encodeURIComponent(JSON.stringify({object: [s.name], action: ["service "]}));
	for (const end = Date.now() + OUTCOME_WAIT_MS; Date.now() < end; await sleep(OUTCOME_POLL_MS)) {
		const entries = await request(`swarm/audit?tail=50&filters=${filters}`)
			.then(answer => answer.json())
			.catch(() => undefined); // as during an election
		if (!entries) continue;
		const last = entries.findLast(e => e.Object === s.name && /^service (restart|rm)$/.test(e.Action));
		if (last?.Action !== "service restart") break;
		if (last.Result.startsWith("done")) return "done";
		if (last.Result.startsWith("failed"))
			throw Object.assign(Error(last.Result.replace(/^failed: /, "")), {status: 409});
	}
	return "accepted";
}

function restartButtons(s) {
	if (isJob(s))
		return actButton(s, "Run", "restart", "The job runs now, and replaces a run that has not ended.");
	if (projectOf(s)) return projectButtons([s], s);
	return confirmed("Restart", s.name, () => ({
		path: `swarm/act/${s.id}?do=restart`,
		awaitOutcome: () => awaitRestart(s),
		explanation: h("p", "A rolling update replaces all tasks. Their files outside volumes are lost.")
	}));
}

// The service of a `compose run` belongs to the command that waits for it.
// eslint-disable-next-line no-unused-vars -- views.js is in the same script
function serviceButtons(s, revisions) {
	return (
		!isOneOff(s) && [
			s.mode === "replicated" && !s.labels["swarmbox.autoscale"] && scaleButton(s),
			restartButtons(s),
			stackOf(s)
				? rollbackButton(revisions)
				: s.previous > 0 &&
					actButton(
						s,
						"Roll back",
						"rollback",
						"The service returns to its settings before the last change.",
						"Scaling and restarts count as changes: after them, this undoes no release."
					)
		]
	);
}

// eslint-disable-next-line no-unused-vars -- as above
function nodeButtons(n) {
	return (
		!login.stacks && [
			n.availability !== "active" &&
				actButton(n, "Activate", "active", "The node may get tasks again."),
			n.availability !== "drain" &&
				actButton(
					n,
					"Drain",
					"drain",
					"The node's tasks move to other nodes. A task that needs this host, or whose volume has no copy, waits for it."
				)
		]
	);
}
