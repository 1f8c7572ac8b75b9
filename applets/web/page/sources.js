// Polls the requests of the shown view, and decides for all views which data is out of date. A
// source is {at, error}: when its data was last known to be current, and why it is no longer
// current.

/* global h, ago, clock, health, now, render, request, sleep, trouble, viewedAt */

const SOURCE_OLD_MS = 12000, // every source answers at least twice in that time
	RETURN_MS = 2000, // for a tab that was hidden to catch up
	POLL_LIMIT_MS = 60000;

// By path: {value, at, error, users}.
const polls = new Map();
// The polls whose outdated value the current rendering shows.
let oldPolls = [],
	visibleSince = 0;

function isOld({at, error}) {
	return Boolean(error) || (Date.now() - at > SOURCE_OLD_MS && Date.now() - visibleSince > RETURN_MS);
}

// eslint-disable-next-line no-unused-vars -- views.js is in the same script
function noteVisible() {
	visibleSince = Date.now();
	setTimeout(render, RETURN_MS + 100);
}

async function keepPolling(path, {moreOf = () => "", read = answer => answer.json(), pauseMs = 3000}, signal) {
	const poll = polls.get(path);
	poll.users++;
	signal.addEventListener("abort", () => poll.users--);
	for (let round = 0; !signal.aborted; await sleep(document.hidden ? 500 : round > 2 ? pauseMs : 1000)) {
		if (document.hidden) continue;
		const more = moreOf(round, poll.error);
		if (more === false) {
			poll.at = Date.now();
			continue;
		}
		round++;
		const result = await request(path + more, {signal: AbortSignal.any([signal, AbortSignal.timeout(POLL_LIMIT_MS)])})
			.then(read)
			.then(
				value => ({value, at: Date.now(), error: undefined}),
				error => ({error: error.status || error.name === "Error" ? error.message : "The manager does not answer"})
			);
		if (signal.aborted) break;
		Object.assign(poll, result);
		render();
	}
}

// Repeats a request as long as `poller` is in the document, and returns {poller, value, error}.
// With options.what, an old value is returned, and outdatedBanner() says so under that name.
// Without it, an old value is left out.
// options.moreOf(round, error): further parameters; false if the last answer still holds.
// options.read(answer): promises the value. options.pauseMs: between two requests.
// eslint-disable-next-line no-unused-vars -- the views are in the same script
function polled(path, options = {}) {
	for (const [other, poll] of polls) if (!poll.users && Date.now() - poll.at > SOURCE_OLD_MS) polls.delete(other);
	if (!polls.has(path)) polls.set(path, {at: Date.now(), users: 0});
	const poll = polls.get(path),
		isOutdated = poll.value !== undefined && isOld(poll);
	if (isOutdated && options.what) oldPolls.push({...poll, what: options.what});
	return {
		poller: h("span", {key: path, hidden: "", mount: (_, signal) => keepPolling(path, options, signal)}),
		value: isOutdated && !options.what ? undefined : poll.value,
		error: poll.error
	};
}

// eslint-disable-next-line no-unused-vars -- as above
function whenLoaded({value, error}, draw) {
	return value ? draw(value) : h("p.card.empty", error ?? "Loading…");
}

function isViewOld() {
	return isOld({at: viewedAt, error: trouble});
}

function outdatedLine(what, {at, error}) {
	const time = at + now() - Date.now();
	return h(
		"p",
		h("b", `${what} may be out of date: `),
		`${error || "The manager has not answered for a while"}. You see the state of ${clock(time)} (`,
		ago(time),
		"), and the page keeps trying."
	);
}

// Call it once in each drawing, after all calls of polled(). It is hidden if all data is current.
// eslint-disable-next-line no-unused-vars -- views.js is in the same script
function outdatedBanner() {
	const lines = isViewOld()
		? [outdatedLine("This page", {at: viewedAt, error: trouble})]
		: oldPolls.map(poll => outdatedLine(poll.what, health.leader ? poll : {...poll, error: "Only a leader can answer"}));
	oldPolls = [];
	if (!isViewOld() && !health.leader)
		lines.unshift(h("p", h("b", "The swarm has no leader."), " This is what one manager knew last, which may be out of date."));
	return h(".card.banner.stack.bad.outdated", {role: "alert", hidden: !lines.length}, lines);
}
