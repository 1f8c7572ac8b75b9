// What tasks and services use of the CPUs and the memory (GET /swarm/usage).

/* global all, groups, polled, size, stateOf */

const LOAD_SERVICES_MAX = 100; // of one request

// cpu: in thousandths of a CPU.
function cpuShare(cpu) {
	return cpu >= 0 && `${+(cpu / 10).toFixed(cpu < 100 ? 1 : 0)}%`;
}

// Returns the texts {CPU, Memory} for these tasks together. Tasks that have ended are left out,
// because the page learns of that before the next usage answer. A sum that lacks a task is NaN, and
// is not shown.
function loadOf(tasks, usage) {
	const up = tasks.filter(t => t.active && ["running", "unhealthy", "paused"].includes(stateOf(t)));
	const total = key => up.reduce((sum, t) => sum + usage[t.id]?.[key], 0);
	if (!up.length) return {};
	return {CPU: cpuShare(total("cpu")), Memory: total("memory") > 0 && size(total("memory"))};
}

// Returns {poller, usage: by task id}.
function pollUsage(id, moreOf) {
	const {poller, value = {}} = polled(`swarm/usage/${id}`, {moreOf});
	return {poller, usage: value};
}

// The poller survives changes of the list, so that the figures stay while the user types a filter.
let listedIds = [];

// Returns {poller, loads: a map from these services' ids to loadOf()}.
// eslint-disable-next-line no-unused-vars -- parts.js is in the same script
function pollLoads(services) {
	listedIds = services
		.filter(s => s.running > 0)
		.slice(0, LOAD_SERVICES_MAX)
		.map(s => s.id);
	const {poller, usage} = pollUsage("", () => listedIds.length > 0 && listedIds.join());
	const tasks = groups(all("task"), t => t.service);
	return {poller, loads: new Map(listedIds.map(id => [id, loadOf(tasks.get(id) ?? [], usage)]))};
}
