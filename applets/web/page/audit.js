// The audit log (GET /swarm/audit): who has changed what.

/* global h, dated, filter, polled, request, showRows */
/* global stackLink, table, title, toast, whenLoaded */

const AUDIT_NEWEST = 50,
	AUDIT_EARLIER = 500;

// entries: the oldest first, without a gap. isWhole: the log has no earlier entry.
const audit = {entries: [], isWhole: false};

async function readNewestEntries(answer) {
	const newest = await answer.json();
	const joins = newest[0]?.Number <= audit.entries.at(-1)?.Number;
	const earlier = joins ? audit.entries.filter(e => e.Number < newest[0].Number) : [];
	audit.isWhole = newest.length < AUDIT_NEWEST || (joins && audit.isWhole);
	audit.entries = [...earlier, ...newest];
	return true;
}

async function readEarlierEntries() {
	const before = audit.entries[0].Number;
	const earlier = await (await request(`swarm/audit?tail=${AUDIT_EARLIER}&before=${before}`)).json();
	if (before !== audit.entries[0].Number) return;
	audit.isWhole = earlier.length < AUDIT_EARLIER;
	audit.entries.unshift(...earlier);
	showRows(audit.entries.length);
}

function authorOfEntry({Author, Via, Claimed}) {
	return [
		h("b.name", Author),
		h("small", Via),
		Claimed && h("small.name", "claims to be “", h("bdi", Claimed), "”")
	];
}

function auditTable() {
	const entries = audit.entries.length === 1 ? "1 entry" : `${audit.entries.length} entries`;
	const scope = audit.isWhole
		? `the whole log, ${entries}`
		: `the last ${entries}, since ${dated(Date.parse(audit.entries[0].Time))}`;
	const onclick = () => readEarlierEntries().catch(error => toast(error.message));
	return h(
		".stack",
		table(audit.entries.toReversed(), {
			Action: e => e.Action,
			Time: e => h("time", {title: e.Time}, dated(Date.parse(e.Time))),
			Author: authorOfEntry,
			Object: e => h("span.name", e.Object),
			Stack: e => stackLink(e.Stack),
			Result: e => e.Result
		}, e => dated(Date.parse(e.Time))),
		h(
			".row",
			h("small", filter ? `The filter has searched ${scope}.` : `This is ${scope}.`),
			!audit.isWhole && h("button", {onclick}, "Earlier entries")
		)
	);
}

// eslint-disable-next-line no-unused-vars -- views.js is in the same script
function auditView() {
	const poll = polled(`swarm/audit?tail=${AUDIT_NEWEST}`, {what: "The audit log", read: readNewestEntries});
	return [poll.poller, title({name: "Audit log"}), whenLoaded(poll, auditTable)];
}
