// The swarm's recent events, from its changes (GET /swarm/changes) and the objects' time stamps.

/* global h, ago, all, count, empty, lastChange, link, matches, more, nameOf, nodeOf, polled */
/* global filter, rowsMax, swarm, tones */

const UPDATES = {
	updating: "began an update",
	completed: "completed its update",
	paused: "paused its update",
	rollback_started: "began a rollback",
	rollback_completed: "completed its rollback",
	rollback_paused: "paused its rollback"
};

function isPresentPause(service, update, time) {
	return /paused/.test(update) && service?.update === update && time >= service.started;
}

// Returns the events in a line of /swarm/changes. Creation events come from the objects instead.
function eventsOfChange({Type, Action, Actor: {ID, Attributes: facts = {}}, timeNano}) {
	const object = swarm[Type]?.get(ID);
	const [image, update, state] = ["image", "updatestate", "state"].map(key => facts[`${key}.new`]);
	return [
		[Action === "remove" && "was removed", "idle"],
		[image && `got the image ${image.split("@")[0]}`],
		[facts["replicas.old"] && `was scaled from ${facts["replicas.old"]} to ${facts["replicas.new"]}`],
		// The message of a paused update says why.
		[isPresentPause(object, update, timeNano / 1e6) ? object.message : UPDATES[update], tones[update]],
		[state && `is ${state}`, tones[state]],
		[facts["role.new"] && `is now a ${facts["role.new"]}`],
		[facts["availability.new"] && `was set to ${facts["availability.new"]}`]
	].flatMap(([text, tone]) =>
		text ? [[timeNano / 1e6, object ?? {name: facts.name}, text, tone]] : []
	);
}

const TASK_ENDS = {
	failed: "failed",
	rejected: "was rejected",
	complete: "completed",
	shutdown: "stopped"
};

// For a container that restarts in place, the swarm knows only the last exit and the last start.
function eventsOfTask(task) {
	const where = ` on ${nodeOf(task)?.name ?? "no node"}`;
	const end = TASK_ENDS[task.state];
	const hasCrashed = task.state !== "stopped" && (task.restarts > 0 || task.state === "exited");
	const tally = task.restarts > 0 ? ` (${count(task.restarts, "restart")})` : "";
	const crash = [`exited with status ${task.exit}${where}${tally}`, task.exit ? "bad" : "idle"];
	const isUpAgain = task.ended > task.started && task.since > task.ended;
	return [
		[task.started, `started${where}`, "ok"],
		[end && task.since, end + where, tones[task.state]],
		[!end && task.ended, ...(hasCrashed ? crash : [`stopped${where}`, "idle"])],
		[!end && isUpAgain && task.since, `started again${where}`, "ok"]
	].flatMap(([time, text, tone]) => (time > 0 ? [[time, task, text, tone]] : []));
}

// An event is [time, object, text, tone].
// eslint-disable-next-line no-unused-vars -- views.js is in the same script
function eventList(max) {
	const {poller, value: changes = [], error} = polled("swarm/changes", {
		what: "The events",
		moreOf: (round, hasFailed) => Boolean(!round || hasFailed || Date.now() - lastChange < 10000) && "",
		read: async answer => JSON.parse(`[${(await answer.text()).split("\n").filter(Boolean)}]`)
	});
	const isFound = ([, object, text]) => !filter || matches(nameOf(object), text);
	const events = changes.flatMap(eventsOfChange);
	const updated = new Set(
		changes.filter(c => c.Actor.Attributes?.["updatestate.new"]).map(c => c.Actor.ID)
	);
	for (const type of ["node", "service", "network", "secret", "config"]) {
		for (const object of all(type)) {
			events.push([
				object.created,
				object,
				type === "node" ? "joined the swarm" : `is a new ${type}`
			]);
			if (object.update && !updated.has(object.id))
				events.push([
					object.ended || object.paused || object.started,
					object,
					object.message,
					tones[object.update]
				]);
		}
	}
	for (const task of all("task")
		.filter(t => (t.started || t.ended || TASK_ENDS[t.state]) && (!filter || eventsOfTask(t).some(isFound)))
		.sort((a, b) => b.since - a.since)
		.slice(0, max + 1))
		events.push(...eventsOfTask(task));
	const found = events
		.filter(isFound)
		.sort((a, b) => b[0] - a[0]);
	return h(
		".card.flush",
		poller,
		error && !changes.length && h("p.empty", `Some events are missing. ${error}`),
		h(
			"ul.events",
			found
				.slice(0, max)
				.map(([time, object, text, tone]) =>
					h(
						`li.mark.${tone || "info"}`,
						h("span", object.id ? link(object) : h("b", object.name), " ", text),
						ago(time)
					)
				)
		),
		!found.length ? empty() : max === rowsMax && more(found)
	);
}
