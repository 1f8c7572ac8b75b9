// The backups off site: the last run, what it covers (GET /swarm/offsite), and all snapshots.

/* global h, ago, backupOf, badge, confirmed, count, dated, diskSize, facts, login, matches */
/* global awaitBackup, polled, section, table, title, whenLoaded */

function verificationOf(plan, repository) {
	const verdict = plan.Verdicts?.find(v => v.Repository === repository);
	if (!verdict) return repository !== "state" && h("small", "never");
	if (!verdict.Err && verdict.SucceededAt !== verdict.EndedAt) return h("small", "no (not tried)");
	return [
		verdict.SucceededAt ? ago(Date.parse(verdict.SucceededAt)) : h("small", "never"),
		!verdict.Err && verdict.Untried && h("small", " (partly)"),
		verdict.Err && h("span.error.tone.bad", verdict.Err)
	];
}

// Shows what failed or was not tested in the last verifications, with the test starts' last log
// lines.
function trialSection({Verdicts = []}) {
	const shown = Verdicts.filter(v => matches(v.Repository)).flatMap(v => {
		const results = (v.Results ?? []).filter(r => r.Reason);
		const notes = (v.Untried ?? []).filter(text => !results.some(r => r.Reason === text));
		return [...results, ...notes.map(Reason => ({Reason}))].map(({Reason, Lines}) =>
			h("", h("p", h("b", v.Repository), `: ${Reason}`), Lines && h("pre", Lines.join("\n")))
		);
	});
	return shown.length > 0 && section("Not verified", shown);
}

function partTable({Parts, Plan}) {
	return table(
		Parts,
		{
			What: part => h("span.name", part.Title),
			Repository: part => part.Repository,
			Backup: part => [
				backupOf(part),
				part.Empty && h("small", " (empty)"),
				part.Excused && h("span.error.tone.bad", `saved only as a dump: ${part.Excused}`)
			],
			Verified: part => !part.Omitted && verificationOf(Plan, part.Repository),
			Size: part => part.Bytes > 0 && diskSize(part.Bytes)
		}
	);
}

// The columns of `swarmbox offsite ls`.
function snapshotTable(repositories) {
	const snapshots = repositories
		.flatMap(({Name, Snapshots = []}) =>
			Snapshots.map(s => ({Names: [], ...s, Name, time: Date.parse(s.RunAt) || 0}))
		)
		.sort((a, b) => b.time - a.time);
	return table(snapshots, {
		Time: s => dated(s.time),
		Kind: s => [h("span", s.Kind), s.Partial && badge("a part failed", "bad")],
		Repository: s => s.Name,
		Names: s => s.Names.map(name => h("span.name", name.replace(/([\da-f]{12})[\da-f]{52}$/, "$1"))),
		Size: s => diskSize(s.Bytes ?? 0),
		Snapshot: s => h("code", s.ID.slice(0, 12))
	}, s => [s.ID, ...s.Names].join(" "));
}

function isBackupRunning(plan) {
	return Boolean(plan.Wanted || (plan.RunAt && !plan.EndedAt));
}

function outcomeOfRun({Plan, Parts, Repositories}) {
	const failures = [
		Plan.Outage && `The destination does not work: ${Plan.Outage}`,
		...Parts.map(part => !Plan.Outage && part.Err && `${part.Title}: ${part.Err}`),
		...Repositories.map(r => !Plan.Outage && r.Err && `${r.Name}: ${r.Err}`)
	].filter(Boolean);
	const gaps = Parts.filter(part => part.Gap || part.Excused).map(
		part => `${part.Title}: ${part.Excused || part.Omitted}`
	);
	return {failures, gaps};
}

function runBanner(status) {
	const {Plan, Repositories} = status,
		{failures, gaps} = outcomeOfRun(status);
	const ended = gaps.length
		? ["warning", "The last backup lacks data", gaps]
		: ["ok", "The last backup is complete", []];
	const jobs = Repositories.filter(r => r.Doing).map(r =>
		r.Progress ? `${r.Doing}: ${r.Progress}` : r.Doing
	);
	const [tone, heading, lines] = isBackupRunning(Plan)
		? ["busy", "A backup is running", jobs]
		: failures.length
			? ["bad", "The last backup has failed", failures]
			: Plan.EndedAt
				? [ended[0], ended[1], [...ended[2], ...jobs]]
				: ["idle", "No backup has run yet", jobs];
	return h(
		`.card.banner.stack.${tone}`,
		h(`h2.mark.${tone}`, {"aria-live": "polite"}, heading),
		lines.map(text => h("p", text))
	);
}

// A backup covers the whole swarm, so a login that is limited to some stacks gets no button.
function backupButton({Plan, Parts}) {
	const saved = Parts.filter(part => !part.Omitted);
	return (
		!login.stacks &&
		!isBackupRunning(Plan) &&
		confirmed("Back up", "the whole swarm", () => ({
			path: "swarm/offsite/run",
			awaitOutcome: awaitBackup,
			explanation: h(
				"p",
				`A run saves ${count(saved.length, "part")} to ${Plan.Settings.Destination}, as a scheduled run does. `,
				"Backups that the retention no longer covers then expire."
			)
		}))
	);
}

function backupStatus(status) {
	const {Plan: plan, Drill, NextRun} = status;
	if (!plan?.On) return h("p.card.empty", `Backups are off: ${Drill ?? "see 'swarmbox offsite enable --help'"}.`);
	return [
		runBanner(status),
		facts({
			Destination: plan.Settings?.Destination,
			"Last run": ago(Date.parse(plan.RunAt)),
			"Next run": NextRun && dated(Date.parse(NextRun)),
			Keep: plan.Settings?.Keep
		}),
		section("What is saved", partTable(status)),
		trialSection(plan)
	];
}

// eslint-disable-next-line no-unused-vars -- views.js is in the same script
function backupView() {
	const status = polled("swarm/offsite", {what: "The backups"});
	const list = polled("swarm/offsite/repositories", {what: "The snapshots"});
	const hasList = list.value?.length > 0 || (list.error && status.value?.Plan?.On);
	return [
		status.poller,
		list.poller,
		title({name: "Backups off site"}, false, status.value?.Plan?.On && backupButton(status.value)),
		whenLoaded(status, backupStatus),
		hasList && section("Snapshots", whenLoaded(list, snapshotTable))
	];
}
