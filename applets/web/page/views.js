// The views, by the parts of the address: #/services, #/services/ID. This file starts the page.

let hasShell = false,
	isRenderDue;

const usersOf = object => sorted("service").filter(s => s.uses.includes(object.id));
const traits = network =>
	["ingress", "encrypted", "internal", "attachable"].map(
		name => network[name] > 0 && badge(name, "info")
	);
const objectTable = (type, columns) =>
	table(
		sorted(type).filter(o => matches(o.name, o.subnet)),
		{Name: link, ...columns, "Used by": o => usersOf(o).map(link), Created: o => ago(o.created)}
	);
const payloadView = (object, ...content) => [
	title(object, traits(object)),
	facts({ID: h("code", object.id), Subnet: object.subnet, Created: ago(object.created)}),
	content,
	section("Used by", serviceTable(usersOf(object)))
];

function healthBanner() {
	const rank = p => ["critical", "warning", "notice"].indexOf(p.severity);
	const alerts = health.problems.filter(p => rank(p) < 2).length;
	const stopped = sorted("service").filter(s => s.stopped && !dueOf(s));
	const calm = stopped.length
		? h("a", {href: stopped.length > 1 ? "#/services" : hrefOf(stopped[0])}, count(stopped.length, "stopped service"))
		: "All is well";
	const tone = !alerts && (health.problems.length || stopped.length) ? "notice" : health.status;
	return h(
		`.card.banner.${tone}`,
		h(
			".row",
			h(
				`h1.mark.${tone}`,
				{"aria-live": "polite"},
				alerts
					? count(alerts, "problem")
					: health.problems.length
						? count(health.problems.length, "notice")
						: calm
			),
			h(
				"span",
				`${health.summary}, ${count(
					all("service").reduce((sum, s) => sum + s.running, 0),
					"running task"
				)}`
			)
		),
		h(
			"ul",
			health.problems
				.sort((a, b) => rank(a) - rank(b) || collator.compare(a.text, b.text))
				.slice(0, rowsMax / 10)
				.map(p => {
					const only = (p.project || (p.subject && p.services?.length === 1)) && p.services[0];
					const named = name => all("service").find(s => s.name === name);
					const object = named(only) ?? swarm.node.get(p.object) ?? swarm.service.get(p.object);
					const list = p.rule.startsWith("backup") ? "#/backups" : "#/nodes";
					return h(
						"li",
						badge(p.severity, p.severity),
						h("a", {href: object ? hrefOf(object) : list}, p.text)
					);
				}),
			stopped.length > 0 &&
				h(
					"li",
					badge("stopped"),
					h(".row", stopped.slice(0, rowsMax / 5).map(link), stopped.length > rowsMax / 5 && "…")
				),
			health.problems.length > rowsMax / 10 &&
				h("li", h("button", {onclick: showMore}, "Show more"))
		)
	);
}

const lists = {
	Overview: () => [
		healthBanner(),
		section("Nodes", nodeCards(12)),
		h(
			".split",
			section("Services", serviceTable(sorted("service"))),
			section("Recent events", eventList(9))
		)
	],
	Nodes: () => section(count(swarm.node.size, "node"), nodeCards(Infinity)),
	Services: () => serviceTable(sorted("service")),
	Stacks() {
		const stacks = [
			...groups(
				sorted("service").filter(s => matches(s.name, stackOf(s))),
				stackOf
			)
		].sort((a, b) => !a[0] - !b[0]);
		return stacks.length
			? stacks.map(([name, services]) =>
					section(stackLink(name) ?? "Without a stack", [
						graph(services),
						name && h("p", stackLink(name, `History of ${name}`))
					])
				)
			: empty();
	},
	Networks: () => objectTable("network", {Subnet: n => [h("code", n.subnet), traits(n)]}),
	Secrets: () => objectTable("secret"),
	Configs: () => objectTable("config"),
	Events: () => eventList(rowsMax),
	Volumes: volumeList,
	Routes: routeTable,
	Backups: backupView,
	Audit: auditView
};

const details = {
	service(s) {
		const tasks = tasksOf(s);
		const history = pollHistory(stackOf(s));
		const {poller, usage} = pollUsage(s.id);
		const placement = s.labels["swarmbox.needs"] ? polled(`swarm/view?placement=${s.id}`) : {};
		const {Home, HomeID, HomeReason, Hold, WayOut, Apart} = placement.value?.SwarmboxPlacement ?? {};
		return [
			poller,
			placement.poller,
			history.poller,
			title(s, replicas(s), serviceButtons(s, history.value)),
			causeBanner(s, tasks, history.value?.at(-1)),
			noticeBanner(s),
			facts({
				Image: h("code", imageOf(s)),
				Stack: stackLink(stackOf(s)),
				Mode: s.mode,
				"Last run": s.job && lastRunOf(s.job),
				"Next run": s.job && nextRunOf(s.job),
				Constraints: s.constraints.map(text => h("pre", text)),
				"Project home": Home && [link(swarm.node.get(HomeID)) ?? Home, ` (${HomeReason})`],
				Affinity: Hold,
				"Way out": WayOut,
				Apart,
				Routes: routesOf(s).map(routeLink),
				Ports: ports(s),
				Uses: usedBy(s).map(link),
				Changed: ago(s.changed),
				Labels: labelsOf(s),
				...loadOf(tasks, usage)
			}),
			section("Roll-out", timeLine(s, tasks)),
			section("Tasks", taskTable(tasks, usage)),
			h("", {hidden: !s.volumes}, volumesOfService(s)),
			logs(s, tasks)
		];
	},
	task: t => [
		title(
			t,
			badge(stateOf(t)),
			login.role === "operator" &&
				(hasShell || ["running", "unhealthy"].includes(stateOf(t))) &&
				h(
					"button",
					{
						onclick: () => {
							hasShell = !hasShell;
							render();
						}
					},
					hasShell ? "Close the shell" : "Open a shell"
				)
		),
		h(
			".stack",
			t.error && h("pre.card.banner.bad", t.error),
			facts({
				Service: link(serviceOf(t)),
				Node: link(nodeOf(t)),
				Image: h("code", imageOf(t)),
				Created: ago(t.created),
				Started: ago(t.started),
				Restarts: restartsOf(t),
				ID: h("code", t.id)
			})
		),
		hasShell
			? shell(t)
			: (t.started > 0 || t.restarts >= 0 || t.state === "failed") && logs(t, [t])
	],
	node: n => [
		title(n, nodeBadges(n), nodeButtons(n)),
		facts({
			Role: n.role,
			Address: n.address,
			Engine: n.engine,
			CPUs: n.cpus,
			Memory: n.load && size(n.memory),
			Disk: n.load && size(n.disk),
			Joined: ago(n.created),
			Message: n.message,
			Labels: labelsOf(n)
		}),
		n.load &&
			section(
				`Load in the last ${count(Math.ceil(n.load.length / 12), "minute").replace(/^1 /, "")}`,
				h(".card.large", loadLines(n))
			),
		section("Tasks", taskTable(all("task").filter(t => t.node === n.id)))
	],
	network: payloadView,
	secret: payloadView,
	config: c =>
		payloadView(
			c,
			login.role === "operator" &&
				section(
					"Content",
					h("pre.card", {
						key: c.id,
						mount: element =>
							request(`configs/${c.id}`)
								.then(answer => answer.json())
								.then(
									({Spec}) =>
										(element.textContent = new TextDecoder().decode(
											fromBase64(Spec.Data)
										)),
									error => toast(error.message)
								)
					})
				)
		)
};

const brand = () => h("b.row", h("img", {src: $("link").href, alt: "", width: 22}), "swarmbox");

const loginLine = () =>
	h(
		"small.who",
		h("b", login.name),
		` · ${login.role}`,
		login.stacks && ` · only ${login.stacks.join(", ")}`,
		login.expires > 0 && ` · until ${dated(login.expires).slice(0, -3)}`
	);
const absent = () =>
	h("h1", login.stacks ? "This no longer exists, or is not of your stacks." : "This no longer exists.");

// The address of the view that is shown. `location` changes earlier.
let shownHash = location.hash;

function page() {
	if (!login || !health)
		return (
			(login === null || trouble) &&
			h(
				"main.card.login",
				brand(),
				h(
					".stack",
					login !== null
						? h("h1", trouble)
						: [
								h("h1", "Log in"),
								"You have no login, or it has ended. Ask for a link, or make one on a manager:",
								h("pre.screen", "swarmbox web"),
								h("small", "A link works once, within five minutes.")
							]
				)
			)
		);
	const [, place, id] = shownHash.split("/"),
		type = place?.slice(0, -1);
	const current =
		Object.keys(lists).find(name => name.toLowerCase() === place) ??
		(id ? "Services" : "Overview");
	const hasOwnTitle = ["Overview", "Backups", "Audit"].includes(current);
	const object = Object.hasOwn(details, type) && swarm[type].get(id);
	document.title = `${health.status === "ok" ? "" : "(!) "}${object ? nameOf(object) : current} · swarmbox`;
	return [
		h(
			"header",
			brand(),
			h(
				"nav",
				Object.keys(lists).map((name, i) =>
					h(
						"a",
						{
							href: `#/${name.toLowerCase()}`,
							title: i < 10 && `Key: ${(i + 1) % 10}`,
							"aria-current": name === current && "page"
						},
						name
					)
				)
			),
			h("input", {
				type: "search",
				placeholder: "Filter  /",
				"aria-label": "Filter",
				value: filter,
				oninput: event => {
					filter = event.target.value;
					draw(); // the next key may choose a row
				}
			}),
			loginLine(),
			h(
				"button",
				{
					onclick: () =>
						post("logout").then(
							() => {
								login = null;
								render();
							},
							error => toast(error.message)
						)
				},
				"Log out"
			)
		),
		h(
			"main",
			{tabindex: -1, "aria-busy": !swarm.isWhole},
			h(
				"p.card.banner.bad",
				{role: "alert", hidden: !trouble},
				trouble && `${trouble}. This page may be out of date, and keeps trying.`
			),
			commandBanners(),
			object
				? details[type](object)
				: id
					? (type === "stack" && stackView(id)) || absent()
					: [!hasOwnTitle && h("h1", current), lists[current]()]
		)
	];
}

function draw() {
	isRenderDue = false;
	activeTasks = undefined;
	if (!login) $("dialog").close();
	patch($("#app"), [page()]);
	unmountRemoved();
	$(".reader")?.draw?.();
}

function render() {
	isRenderDue ||= requestAnimationFrame(draw);
}

function showLocation() {
	if (location.hash.startsWith("#login=")) return location.reload();
	if (location.hash === shownHash) return;
	[shownHash, filter, rowsMax, hasShell] = [location.hash, "", PAGE_ROWS, false];
	draw();
	$("main")?.focus();
	scrollTo(0, 0);
}

const hasModifier = event => event.ctrlKey || event.metaKey || event.altKey;

onhashchange = showLocation;
narrowScreen.onchange = render;

// A link shows its view at once: a busy browser delivers the next keys before `hashchange`.
onclick = event => {
	const link = event.target.closest("a[href^='#/']");
	if (!link || hasModifier(event) || event.shiftKey) return;
	event.preventDefault();
	location.hash = link.getAttribute("href");
	showLocation();
};

onkeydown = event => {
	if (event.target.closest("input, textarea, dialog") || hasModifier(event)) return;
	if (event.key === "/") {
		event.preventDefault();
		$("header input")?.focus();
	}
	if (/^\d$/.test(event.key)) $("nav")?.children[(+event.key + 9) % 10]?.click();
};

document.onvisibilitychange = () => {
	if (document.hidden) stream?.abort();
	draw();
};

follow();
