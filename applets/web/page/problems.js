// The problems of `health`, on the overview and on the views of nodes, stacks and services.

/* global h, all, badge, collator, count, dueOf, health, hrefOf, isViewOld, link, rowsMax */
/* global serviceTone, showMore, sorted, swarm */

// The health rules that explain why replicas do not serve.
const OUTAGE_RULES = ["replicas", "restarts", "unhealthy", "starting", "not_listening", "waiting", "placement", "volume"];

// Also searches the problems that a project's entry groups in its details.
function hasProblem(service, holds) {
	return health.problems.some(entry => [entry, ...(entry.details ?? [])].some(p => p.object === service.id && holds(p)));
}

// Returns true if the service's routes answer with errors, which can happen although all replicas
// run.
function hasRouteErrors(service) {
	return hasProblem(service, p => p.rule === "route_errors");
}

function isDown(service) {
	return !service.job && dueOf(service) > 0 && !service.ready && serviceTone(service) === "bad";
}

// Returns these problems, the worst first, each with a `word` and a `tone`. A new outage is only a
// notice, so that it raises no alert, but the page must show it at once.
function ranked(problems) {
	const down = new Set(all("service").filter(isDown).map(s => s.name));
	function rate(p) {
		if (p.severity === "critical") return {rank: 0};
		if (OUTAGE_RULES.includes(p.rule) && p.services?.some(name => down.has(name)))
			return {rank: 1, word: "down", tone: "bad"};
		if (p.rule === "route_errors") return {rank: 1, word: "errors", tone: "bad"};
		if (p.severity === "warning") return {rank: 2};
		return {rank: OUTAGE_RULES.includes(p.rule) ? 3 : 4};
	}
	return problems
		.map(p => ({...p, word: p.severity, tone: p.severity, ...rate(p)}))
		.sort((a, b) => a.rank - b.rank || collator.compare(a.text, b.text));
}

function problemsOf(services) {
	const names = new Set(services.map(s => s.name));
	return ranked(health.problems.filter(p => p.services?.some(name => names.has(name))));
}

// The services of a node that is lost or drained may wait for it.
// eslint-disable-next-line no-unused-vars -- views.js is in the same script
function problemsOfNode(node, tasks) {
	const isAway = node.state !== "ready" || node.availability === "drain";
	const services = isAway ? tasks.flatMap(t => swarm.service.get(t.service) ?? []) : [];
	return [
		...ranked(health.problems.filter(p => p.object === node.id)),
		...problemsOf(services).filter(p => p.tone !== "notice" && !swarm.node.has(p.object))
	];
}

// Wraps each quoted swarmbox command of the text in a code element, which one click selects as a
// whole.
function withCommands(text) {
	return text.split(/'(swarmbox [^']+)'/).map((part, i) => (i % 2 ? h("code.command", part) : part));
}

function hrefOfProblem(p) {
	if (p.project) return `#/stacks/${encodeURIComponent(p.project)}`;
	const only = p.subject && p.services?.length === 1 && all("service").find(s => s.name === p.services[0]);
	const object = only || (swarm.node.get(p.object) ?? swarm.service.get(p.object));
	if (object) return hrefOf(object);
	if (/^(backup|restore|recovery)/.test(p.rule)) return "#/backups";
	return /^(volume|copy|failover)/.test(p.rule) ? "#/volumes" : "#/nodes";
}

// The first sentence links to the problem's object. Each remedy in a project's entry gets its own
// line.
function problemText(p) {
	const [, first, rest] = p.text.match(/^(.*?)(\. .*|)$/s),
		href = hrefOfProblem(p);
	const [cause, ...ways] = p.project ? rest.split(/ (?=To [a-z])/) : [rest];
	return h(
		"",
		href === location.hash ? withCommands(first) : h("a", {href}, withCommands(first)),
		withCommands(cause),
		ways.map(way => h("p", withCommands(way))),
		p.details?.length > 0 &&
			h("details", h("summary", count(p.details.length, "detail")), p.details.map(one => h("p", withCommands(one.text))))
	);
}

function problemItems(problems) {
	const max = rowsMax / 10;
	return [
		problems.slice(0, max).map(p => h("li", badge(p.word, p.tone), problemText(p))),
		problems.length > max && h("li", h("button", {onclick: showMore}, `Show more of ${problems.length}`))
	];
}

// eslint-disable-next-line no-unused-vars -- views.js is in the same script
function problemBanner(problems) {
	const worst = problems.toSorted((a, b) => a.rank - b.rank)[0];
	return h(`section.card.banner.${worst?.tone}`, {hidden: !worst, "aria-label": "Problems"}, h("ul", problemItems(problems)));
}

// Returns "" if all services answer.
function outageWords() {
	const down = all("service").filter(isDown),
		failing = all("service").filter(s => !isDown(s) && hasRouteErrors(s));
	const say = (list, one, many) => list.length > 0 && (list[1] ? `${list.length} services ${many}` : `${list[0].name} ${one}`);
	return [say(down, "is down", "are down"), say(failing, "answers with errors", "answer with errors")].filter(Boolean).join(", ");
}

// eslint-disable-next-line no-unused-vars -- views.js is in the same script
function healthBanner() {
	const problems = ranked(health.problems),
		outage = outageWords();
	const alerts = problems.filter(p => p.tone !== "notice").length;
	const stopped = sorted("service").filter(s => s.job?.state === "suspended" || (s.stopped && !dueOf(s)));
	function heading() {
		if (outage || alerts) return [outage, alerts > 0 && count(alerts, "problem")].filter(Boolean).join(" · ");
		if (problems.length) return count(problems.length, "notice");
		if (stopped.length)
			return h("a", {href: stopped[1] ? "#/services" : hrefOf(stopped[0])}, count(stopped.length, "stopped service"));
		return isViewOld() ? "All was well" : "All is well";
	}
	const tone = outage ? "critical" : !alerts && (problems.length || stopped.length) ? "notice" : health.status;
	const running = all("service").reduce((sum, s) => sum + s.running, 0);
	return h(
		`.card.banner.${tone}`,
		h(
			".row",
			h(`h1.mark.${tone}`, {"aria-live": "polite"}, heading()),
			h("span", `${health.summary}, ${count(running, "running task")}`)
		),
		h(
			"ul",
			problemItems(problems),
			stopped.length > 0 &&
				h("li", badge("stopped"), h(".row", stopped.slice(0, rowsMax / 5).map(link), stopped.length > rowsMax / 5 && "…"))
		)
	);
}
