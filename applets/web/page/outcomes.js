// Waits for the end of an action that the managers have only accepted. Each function's promise is
// fulfilled if the action has worked, perhaps with warnings, and else rejected with the reason.

/* global OUTAGE_RULES, dueOf, isBackupRunning, isFailingTask, isViewOld, nameOf, outcomeOfRun */
/* global problemsOf, request, sleep, stateOf, swarm, tasksOf */

const OUTCOME_POLL_MS = 1000,
	OUTCOME_SETTLE_MS = 5000, // a new task may crash just after its start
	OUTCOME_WAIT_MS = 24 * 3600000;

function failure(text) {
	return Object.assign(Error(text), {status: 409});
}

// judge() returns something true after a success, and throws after a failure.
async function awaitVerdict(judge) {
	for (const end = Date.now() + OUTCOME_WAIT_MS; Date.now() < end; await sleep(OUTCOME_POLL_MS)) {
		const verdict = await judge();
		if (verdict) return verdict;
	}
	throw failure("It has not ended within a day.");
}

// Promises undefined if there is no answer, as during an election.
function readOrSkip(path) {
	return request(path)
		.then(answer => answer.json())
		.catch(() => undefined);
}

// The leader adds the outcome of a start or a restart to the audit log.
// eslint-disable-next-line no-unused-vars -- acts.js is in the same script
function awaitAudited(service, verb) {
	const filters = encodeURIComponent(JSON.stringify({object: [service.name], action: ["service "]}));
	return awaitVerdict(async () => {
		const entries = await readOrSkip(`swarm/audit?tail=50&filters=${filters}`);
		const last = entries?.findLast(e => e.Object === service.name && /^service (restart|start|stop|rm)$/.test(e.Action));
		if (!last) return false;
		if (last.Action !== `service ${verb}`) throw failure(`${last.Author} has run '${last.Action}' since.`);
		if (last.Result.startsWith("failed")) throw failure(last.Result.replace(/^failed: /, ""));
		return last.Result.startsWith("done");
	});
}

// Returns the service once the page has a current version that is newer than `before`.
function changedService(before) {
	if (isViewOld()) return undefined;
	const service = swarm.service.get(before.id);
	if (!service) throw failure("The service was removed.");
	return service.changed !== before.changed ? service : undefined;
}

// before: the job before the request.
// eslint-disable-next-line no-unused-vars -- as above
function awaitRun(before) {
	return awaitVerdict(() => {
		const job = changedService(before)?.job;
		if (job?.state === "suspended") throw failure("The job was stopped.");
		if (job?.state !== "idle" || !(job.ended > (before.job.ended ?? 0))) return false;
		if (job.result !== "completed") throw failure(job.error ?? "The run was stopped before its end.");
		return true;
	});
}

// After scaling or a rollback. before, oldTasks: the service and its tasks before the request.
// eslint-disable-next-line no-unused-vars -- as above
function awaitReplicas(before, oldTasks) {
	const known = new Set(oldTasks.map(t => t.id));
	let edited, seenAt, readyAt;
	return awaitVerdict(() => {
		const s = changedService(before);
		if (!s) return false;
		edited ??= s.edited;
		seenAt ??= Date.now();
		if (s.edited !== edited) throw failure("A later change has replaced this one.");
		const failed = tasksOf(s).find(t => !known.has(t.id) && isFailingTask(t) && stateOf(t) !== "pending");
		if (failed) throw failure(`${nameOf(failed)}: ${failed.error ?? `exited with status ${failed.exit}`}`);
		if (/paused/.test(s.update) && s.started !== before.started) throw failure(s.message);
		const isReady = s.ready >= dueOf(s) && s.running <= s.desired && !/^(updating|rollback_started)$/.test(s.update);
		readyAt = isReady ? (readyAt ?? Date.now()) : undefined;
		// The action may be about to fix an earlier problem, so a problem is a failure only
		// after a delay.
		const late = problemsOf([s]).find(p => p.severity !== "notice" && OUTAGE_RULES.includes(p.rule));
		const isStarting = tasksOf(s).some(t => t.active && ["preparing", "starting"].includes(stateOf(t)));
		if (late && !isReady && !isStarting && Date.now() - seenAt > OUTCOME_SETTLE_MS) throw failure(late.text);
		return Date.now() - readyAt > OUTCOME_SETTLE_MS;
	});
}

// eslint-disable-next-line no-unused-vars -- backups.js is in the same script
function awaitBackup() {
	return awaitVerdict(async () => {
		const status = await readOrSkip("swarm/offsite");
		if (!status || isBackupRunning(status.Plan)) return false;
		const {failures, gaps} = outcomeOfRun(status);
		if (failures.length) throw failure(failures.join("\n"));
		return {warnings: gaps};
	});
}
