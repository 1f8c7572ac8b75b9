// page.js "" "" SCREENSHOTS PART: one part of test_page.sh. The part `picture` draws docs/overview.png,
// which pngquant then shrinks.
const assert = require("assert");
const {excuse, go, look, openTab, part, role, run, see, until} = require("./driver.js");
const {MINUTE, add, answers, began, changes, health, objects, refusal, send, start, views} = require("./mock.js");
const DESKTOP = {width: 1280, height: 800}, PHONE = {width: 320, height: 640};
let page;

const row = name => page.getByRole("row").filter({hasText: name}).first();
const cell = (name, heading) => row(name).locator(`td[data-heading="${heading}"]`);
const shows = (locator, text) => locator.filter({hasText: text}).waitFor();
const dialog = () => page.getByRole("dialog");
const alert = () => page.getByRole("alert");
const heading = () => page.getByRole("heading", {level: 1});
const change = (id, members) => Object.assign(objects.get(id), {changed: Date.now()}, members);
const problem = (severity, rule, object, text, more) => ({severity, rule, object, subject: "", text, services: [object], ...more});

async function lookTwice(name) {
	for (const size of [PHONE, DESKTOP]) {
		await page.setViewportSize(size);
		await look(`page-${name}-${size.width}`);
		const cut = await page.locator(".card.flush").evaluateAll(cards => cards.filter(card => card.scrollWidth > card.clientWidth).length);
		assert.equal(cut, 0, `${name} has a table that is cut off at ${size.width} px`);
	}
}

async function confirm(label) {
	await dialog().getByRole("button", {name: label}).click();
}

// Removes the service's labels, so that it belongs to no project and no stack.
const makePlain = name => change(name, {labels: {}});
const dryRun = members => ({Service: "shop_web", What: "", Image: "a", NewImage: "a", Replicas: 3, NewReplicas: 3, Warnings: [], ...members});

const parts = {
	async picture() {
		await shows(cell("shop_web", "CPU"), "%");
		await look("overview-of-the-manual");
	},

	async layout() {
		const image = "registry.example.org:5000/storefront-team/backend/checkout-service:2027.01.10-rc2";
		change("shop_web", {image, digest: "4f9a1c07be52", name: "storefront_checkout_service", update: "rollback_paused"});
		objects.get("shop_web").routes[0].hosts.push("checkout.storefront.example.org");
		send();
		await shows(cell("storefront", "CPU"), "%");
		await lookTwice("overview");
		assert(await cell("storefront", "Image").locator("code").evaluate(code => code.scrollWidth <= code.clientWidth), "the tag is cut off");
		for (const view of ["Routes", "Volumes", "Backups", "Audit"]) {
			await go(view);
			await page.getByRole("cell").first().waitFor();
			await lookTwice(view.toLowerCase());
		}
		await page.setViewportSize(PHONE);
		const tabs = await page.locator("nav a").evaluateAll(links => links.map(link => {
			const range = document.createRange();
			range.selectNodeContents(link);
			return range.getBoundingClientRect().toJSON();
		}));
		tabs.slice(1).forEach((tab, i) => assert(tab.y > tabs[i].y || tab.left - tabs[i].right >= 8, `tab ${i + 1} touches the next`));
	},

	async outdated() {
		const green = () => page.locator("main .ok").first().evaluate(element => getComputedStyle(element).getPropertyValue("--tint"));
		for (const [what, path, ...links] of [
			["volumes", "/swarm/volumes", "Volumes"], ["volumes", "/swarm/volumes", "Services", "shop_db"], ["backups", "/swarm/offsite", "Backups"],
			["snapshots", "/swarm/offsite/repositories", "Backups"], ["audit log", "/swarm/audit", "Audit"],
			["history", "/swarm/stacks/", "Stacks", "shop"], ["events", "/swarm/changes", "Events"]]) {
			const answer = answers[path];
			await go("Nodes");
			await Promise.all([page.waitForResponse(response => response.url().includes(path)).then(response => response.finished()), go(...links)]);
			answers[path] = refusal(503, "the swarm has no leader");
			change("oslo");
			send();
			await shows(alert(), RegExp(`^The ${what} may be out of date: the swarm has no leader. You see the state of [\\d:]{8} `));
			if (links[0] === "Volumes") {
				assert.equal(await green(), "#8591a5");
				await lookTwice("outdated");
			}
			answers[path] = answer;
			await alert().waitFor({state: "hidden"});
		}

		// A request that hangs causes no error, so the page must notice the silence.
		await go("Volumes");
		await see("shop_rows");
		assert.equal(await green(), "#12b76a");
		answers["/swarm/volumes"] = () => undefined;
		await shows(alert(), "The manager has not answered for a while");
		await go("Overview");
		await shows(cell("shop_web", "CPU"), "%");
		await go("Volumes");
		await see("Loading…");

		await go("Overview");
		await shows(cell("shop_web", "CPU"), "%");
		answers["/swarm/usage/"] = refusal(503, "no leader");
		await shows(cell("shop_web", "CPU"), /^$/);
		health.leader = "";
		send();
		await shows(alert(), "The swarm has no leader");
		answers["/swarm/view"] = (_, response) => void response.destroy();
		for (const view of views) view.destroy();
		await shows(alert(), /This page may be out of date: The manager does not answer/);
		await shows(heading(), "All was well");
		excuse(/status of 503|net::ERR/);
	},

	async outage() {
		// A planned restart is no outage.
		change("blog_ghost", {running: 0, ready: 0});
		change("blog_ghost.1", {state: "starting", exit: 0, ended: Date.now()});
		health.problems = [
			problem("notice", "backup", "x", "image ghost:6.10 has no backup yet: the next run saves it"),
			problem("notice", "replicas", "blog_ghost", "service blog_ghost runs 0 of 1 replicas. See 'swarmbox compose -p blog logs ghost'")];
		send();
		await shows(heading(), "2 notices");
		await go("blog_ghost");
		await role("region", "Notices").waitFor();
		assert.equal(await page.locator("main .bad:visible").count(), 0);

		await go("Overview");
		change("blog_ghost.1", {state: "restarting", exit: 1, restarts: 1});
		health.problems.push(problem("warning", "disk", "oslo", "a disk of node oslo is 91% full"),
			problem("notice", "route_errors", "shop_web", "the route shop.example.org of service shop_web answers with errors: 25 of 25 answers were 5xx"));
		send();
		await shows(heading(), "blog_ghost is down, shop_web answers with errors · 3 problems");
		assert.deepEqual(await page.locator(".banner li > .badge").allTextContents(), ["down", "errors", "warning", "notice"]);
		assert.match(await page.title(), /^\(!\)/);
		await shows(cell("shop_web", "Replicas"), "5xx errors");
		await lookTwice("outage");
		await go("shop_web");
		await shows(role("region", "Cause"), "answers with errors");
	},

	async lost() {
		change("lisbon", {state: "down", message: "heartbeat failure", load: undefined, down: Date.now() - 3.5 * MINUTE});
		for (const name of ["blog_db", "blog_ghost"]) change(name, {running: 0, ready: 0});
		const services = ["blog_db", "blog_ghost"];
		Object.assign(health, {status: "critical", problems: [
			problem("warning", "node", "lisbon", "node lisbon is down: heartbeat failure. Check that host, and 'swarmbox logs' there", {services}),
			problem("critical", "volume", "record", "project blog is down (db, ghost): its data is on lisbon. That node is down. To continue on lisbon, start it. " +
				"To restore the backup, which is 5 hours old, run 'swarmbox offsite restore --stack blog'. " +
				"To give up the data and start without it, run 'swarmbox volume forget --stack blog --node lisbon'.",
			{project: "blog", services, details: services.map(name => problem("critical", "volume", name, `${name}.1 waits for its volume on lisbon`))})]});
		send();
		await shows(heading(), "2 services are down · 2 problems");
		await lookTwice("lost-overview");
		await page.getByRole("link", {name: /^project blog is down/}).click();
		await role("heading", "blog").waitFor();
		await role("region", "Problems").locator("code", {hasText: /^swarmbox offsite restore --stack blog$/}).waitFor();
		await page.getByText("2 details").click();
		await see("blog_db.1 waits for its volume");
		await lookTwice("lost-project");
		await go("blog_db");
		await shows(role("region", "Cause"), /project blog is down.*node lisbon is down/);
		await shows(cell("blog_db.1", "Since"), "3 min ago");
		await lookTwice("lost-service");
		await go("lisbon");
		await shows(role("region", "Problems"), /node lisbon is down.*project blog is down/);
		await shows(page.locator("dl > div"), /^Down since.*3 min ago$/);
		await lookTwice("lost-node");
	},

	async times() {
		change("shop_web", {update: "paused", message: "update paused due to failure of a task", ended: 0, paused: began - 2.5 * MINUTE});
		change("shop_report");
		send();
		await shows(page.getByRole("listitem"), /^shop_web update paused due to failure of a task2 min ago$/);
		await shows(cell("shop_report", "Changed"), "14 min ago");
		changes.push({Type: "service", Action: "update", timeNano: (began - 1.2 * MINUTE) * 1e6, Actor: {ID: "shop_web", Attributes: {"updatestate.new": "paused"}}});
		change("oslo");
		send();
		await shows(page.getByRole("listitem"), /^shop_web update paused due to failure of a task1 min ago$/);
		assert.equal(await page.getByRole("listitem").filter({hasText: "paused"}).count(), 1);

		add("task", "successor", 0, {service: "blog_db", slot: 2, node: "", state: "pending", active: 1, started: 0, since: began, image: "mariadb:11.8"});
		send();
		await go("blog_db");
		await see("blog_db.2");
		const end = await page.locator(".lane time").last().getAttribute("datetime");
		assert(Date.parse(end) <= Date.now() && Date.parse(end) > began - MINUTE, `the axis ends at ${end}`);
		await look("page-axis");
	},

	async filter() {
		for (const [view, words, wanted] of [["Overview", "2222", "git_forgejo"], ["Services", "2222", "git_forgejo"], ["Services", "3 / 3 shop.", "shop_web"],
			["Routes", "2222", "git_forgejo"], ["Routes", "blog.example", "blog_ghost"]]) {
			await go("Nodes", view);
			await role("searchbox", "Filter").fill(words);
			assert.deepEqual(await page.locator('td[data-heading="Service"]').allTextContents(), [wanted]);
		}
		await go("Stacks");
		await role("searchbox", "Filter").fill("2222");
		assert.deepEqual(await page.getByRole("heading", {level: 2}).allTextContents(), ["git"]);
		await go("Volumes");
		await see("shop_rows");
		await role("searchbox", "Filter").fill("812 MB");
		assert.equal(await page.getByRole("row").count(), 2);
		await role("searchbox", "Filter").fill("813 MB");
		await see("Nothing matches the filter.");
	},

	async dialogs() {
		const lines = (...rows) => rows.map(one => `${JSON.stringify(one)}\n`).join("");
		answers["/swarm/nodes/"] = (query, response) =>
			query.has("move-volumes")
				? refusal(409, "", {Output: lines({Name: "shop", Kind: "project", Host: "", Obstacle: "no other node has 812 MB free"})})(query, response)
				: {Output: lines({Service: "shop_web", Drain: "goes on elsewhere", Reason: ""}, {Service: "shop_db", Drain: "stops", Reason: "volume shop_rows has no copy"})};
		await go("berlin");
		await role("button", "Drain").click();
		await shows(dialog().getByRole("listitem").first(), /^stops shop_db.*has no copy$/);
		await lookTwice("drain");
		await dialog().getByRole("checkbox").check();
		await shows(dialog(), "no other node has 812 MB free");
		assert(await dialog().getByRole("button", {name: "Drain"}).isDisabled());
		await page.goBack();
		await dialog().waitFor({state: "hidden"});

		answers["/swarm/projects/"] = {Output: ""};
		await go("shop_report");
		await role("button", "Stop").click();
		await shows(dialog(), "The schedule of shop_report is suspended until a start.");
		await confirm("Stop");
		change("shop_report", {job: {state: "suspended"}});
		send();
		await role("button", "Start").click();
		await shows(dialog(), "The suspended job shop_report is resumed.");
		await confirm("Start");
		await go("Overview");
		await shows(heading(), "1 stopped service");

		answers["/swarm/act/"] = (query, response) =>
			query.get("replicas") === "9" ? refusal(400, "its port allows one replica on each node")(query, response) : dryRun({Warnings: [`warning for ${query.get("replicas")}`]});
		await go("shop_web");
		await role("button", "Scale").click();
		await role("spinbutton", "Replicas").fill("1");
		await shows(dialog(), /This stops and removes 2 tasks.*warning for 1/);
		await lookTwice("scale");
		await role("spinbutton", "Replicas").fill("9");
		await shows(dialog(), "its port allows one replica");
		assert(await dialog().getByRole("button", {name: "Scale"}).isDisabled());
		excuse(/status of 40[09]/);
	},

	async outcomes() {
		async function act(label, effect, outcome) {
			await role("button", label).click();
			await confirm(label);
			await see(RegExp(`^${label} .* is running…$`));
			effect();
			send();
			await see(outcome);
			if (await page.getByRole("button", {name: "Dismiss"}).count()) await role("button", "Dismiss").click();
		}
		answers["/swarm/act/"] = dryRun({What: "image", NewImage: "b", ReplacesTasks: true});
		makePlain("shop_web");
		send();
		await go("shop_web");
		const rollback = update => () => change("shop_web", {update, started: Date.now(), message: "rollback paused due to failure of a task"});
		await act("Roll back", rollback("rollback_paused"), /^Roll back shop_web has failed$/);
		await act("Roll back", rollback("rollback_completed"), /^Roll back shop_web: done$/);
		await act("Roll back", () => {
			change("shop_web", {update: "rollback_started"});
			add("task", "new", 0, {service: "shop_web", slot: 1, node: "oslo", state: "rejected", active: 0, started: 0, since: began, image: "b", error: "no such image"});
		}, /^shop_web.1 \(new\): no such image$/);

		await go("Services", "shop_report");
		const ended = members => () => change("shop_report", {job: {state: "idle", ended: Date.now(), ...members}});
		await act("Run", ended({result: "failed", exit: 3, error: "task: non-zero exit (3)"}), /^Run shop_report has failed$/);
		await act("Run", ended({result: "completed"}), /^Run shop_report: done$/);

		const {Plan} = answers["/swarm/offsite"];
		answers["/swarm/offsite/run"] = () => Object.assign(Plan, {Wanted: true});
		await go("Backups");
		await act("Back up", () => Object.assign(Plan, {Wanted: false, Outage: "no route to host"}), /^Back up the whole swarm has failed$/);
	},

	async shell() {
		let stream;
		const print = text => stream.write(`${JSON.stringify({Data: btoa(text)})}\n`);
		answers["/tasks/shop_db.1/exec"] = (_, response) => void (stream = response).write('{"ID":"one"}\n');
		answers["/swarm/exec/"] = {};
		await go("shop_db.1, running");
		await role("button", "Open a shell").click();
		await until("the shell is open", () => stream);
		const looks = {"38;5;34": "c2", "38;5;196": "c1", "38;5;12": "c4", "38;2;255;200;0": "c3", "31;48;5;34": "c1", "32;48;2;0;7;34": "c2", "38;5;244": "c0"};
		print(Object.keys(looks).map(code => `\x1b[${code}mis ${code}\x1b[0m\r\n`).join(""));
		for (const [code, wanted] of Object.entries(looks)) assert.equal(await page.getByText(`is ${code}`, {exact: true}).getAttribute("class"), wanted, code);

		const screen = role("log", "Shell output"), top = () => screen.evaluate(element => element.scrollTop);
		print(`${"line\r\n".repeat(200)}first end\r\n`);
		await see("first end");
		await screen.evaluate(element => (element.scrollTop = 100));
		// The escape sequence asks for the cursor's position. Once the terminal has
		// answered, it has read the lines before it.
		await Promise.all([page.waitForRequest(/swarm\/exec/), print("second end\r\n\x1b[6n")]);
		assert.equal(await top(), 100);
		await page.keyboard.type("x");
		await see("second end");
		assert((await top()) > 1000);
	},

	async traffic() {
		const figures = Object.assign(answers["/swarm/traffic"], {pending: true, missing: ["oslo"], routes: [
			{service: "shop_web", route: "shop_web", requests: 2520, errors: 63, rate: 42, average_ms: 38, p95_ms: 250},
			{service: "blog_ghost", route: "blog_ghost", requests: 12, errors: 0, rate: 0.2, average_ms: 4200, p95_ms: null}]});
		const cells = name => Promise.all(["Requests", "5xx errors", "Latency"].map(column => cell(name, column).textContent()));
		await go("Routes");
		await see("Measuring the traffic…");
		assert.deepEqual(await cells("git.example"), ["", "", ""]);
		figures.pending = false;
		await see("without oslo");
		assert.deepEqual(await cells("shop.example"), ["42/s", "2.5%", "38 msp95 ≤ 250 ms"]);
		assert.deepEqual(await cells("blog.example"), ["12/min", "0%", "4.2 sp95 > 30 s"]);
		assert.deepEqual(await cells("git.example"), ["0/min", "", ""]);
		await lookTwice("traffic");
		await go("shop_web");
		await shows(cell("shop.example", "Requests"), "42/s");
		await lookTwice("service");
		answers["/swarm/traffic"] = refusal(503, "the swarm has no leader");
		await see("The traffic cannot be read now");
		assert.deepEqual(await cells("shop.example"), ["", "", ""]);
		excuse(/status of 503/);
	}
};

run(async () => {
	page = await openTab(await start(), DESKTOP);
	await see("All is well");
	await parts[part]();
});
