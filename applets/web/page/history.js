// A stack's page: its services, and its revisions (GET /swarm/stacks/NAME/history).

/* global h, ago, badge, polled, projectButtons, projectOf, rollbackButton, section, serviceTable */
/* global imageCode, problemBanner, problemsOf, shortImage, sorted, stackOf, table, title, whenLoaded */

const OUTCOME_TONES = {deploying: "busy", succeeded: "ok", failed: "bad", superseded: "idle"};

function imagesOfRevision(revision) {
	return [...new Set(Object.values(revision.Images))]
		.sort()
		.map(image => imageCode(shortImage(image), image));
}

function changesOfRevision(revision) {
	return [
		revision.Restores > 0 && h("b", `Rollback to ${revision.Restores}`),
		Object.entries(revision.Changes).map(([name, what]) => h("", `${name}: ${what}`)),
		revision.Warnings?.map(text => h("", h("small", text)))
	];
}

function authorOfRevision({By, Author}) {
	return Author ? `${By} (claimed by ${Author})` : By;
}

function originOfRevision({Commit, Modified, Note}) {
	return [
		Commit && h("", h("code", {title: Commit}, Commit.slice(0, 7)), Modified && " (modified)"),
		Note && h("", h("small.note", Note))
	];
}

function revisionTable(revisions) {
	const newest = revisions.at(-1);
	return table([...revisions].reverse(), {
		Revision: r => h("b", r.Revision),
		When: r => ago(Date.parse(r.CreatedAt)),
		By: authorOfRevision,
		Origin: originOfRevision,
		Outcome: r => [badge(r.Outcome, OUTCOME_TONES[r.Outcome]), h("", h("small", r.Message))],
		Images: r => imagesOfRevision(r).map(image => h("", image)),
		Changes: changesOfRevision,
		Action: r => r !== newest && rollbackButton(revisions, r.Revision)
	}, r => Object.values(r.Images).join(" "));
}

function pollHistory(stack) {
	return stack ? polled(`swarm/stacks/${encodeURIComponent(stack)}/history`, {what: "The history"}) : {};
}

// id: the name as in the page's address. Returns false if the stack has no service.
// eslint-disable-next-line no-unused-vars -- views.js is in the same script
function stackView(id) {
	const services = sorted("service").filter(s => stackOf(s) && encodeURIComponent(stackOf(s)) === id);
	if (!services.length) return false;
	const name = stackOf(services[0]);
	const members = services.filter(projectOf);
	const history = pollHistory(name);
	return [
		history.poller,
		title(
			{type: members.length ? "project" : "stack", name},
			false,
			members.length > 0 && projectButtons(members),
			rollbackButton(history.value)
		),
		problemBanner(problemsOf(services)),
		section("Services", serviceTable(services)),
		section("History", whenLoaded(history, revisionTable))
	];
}
