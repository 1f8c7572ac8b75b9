// The views, by the parts of the address: #/services, #/services/ID. This file starts the page.

let hasShell = false,
	isRenderDue;

const usersOf = object => sorted("service").filter(s => s.uses.includes(object.id));
const traits = network =>
	["ingress", "encrypted", "internal", "attachable"].map(
		name => network[name] > 0 && badge(name, "info")
	);
const objectTable = (type, columns) =>
	table(sorted(type), {Name: link, ...columns, "Used by": o => usersOf(o).map(link), Created: o => ago(o.created)});
const payloadView = (object, ...content) => [
	title(object, traits(object)),
	facts({ID: h("code", object.id), Subnet: object.subnet, Created: ago(object.created)}),
	content,
	section("Used by", serviceTable(usersOf(object)))
];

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
				sorted("service").filter(s =>
					matches(s.name, stackOf(s), ...s.ports.map(p => p.PublishedPort), ...usedBy(s).map(nameOf))
				),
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
		const placement = s.labels["swarmbox.needs"] ? polled(`swarm/view?placement=${s.id}`, {what: "The placement"}) : {};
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
				Ports: ports(s),
				Uses: usedBy(s).map(link),
				Changed: ago(s.edited),
				Labels: labelsOf(s),
				...loadOf(tasks, usage)
			}),
			routesOfService(s),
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
				"Node lost": ago(lostAt(t)),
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
		problemBanner(problemsOfNode(n, all("task").filter(t => t.node === n.id))),
		facts({
			"Down since": n.down > 0 && [h("span", dated(n.down)), ago(n.down)],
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
	document.title = `${health.status === "ok" && !outageWords() && !isViewOld() ? "" : "(!) "}${object ? nameOf(object) : current} · swarmbox`;
	const content = object
		? details[type](object)
		: id
			? (type === "stack" && stackView(id)) || absent()
			: [!hasOwnTitle && h("h1", current), lists[current]()];
	const outdated = outdatedBanner();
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
			outdated.attributes.hidden ? "main" : "main.stale",
			{tabindex: -1, "aria-busy": !swarm.isWhole},
			outdated,
			commandBanners(),
			content
		)
	];
}

function draw() {
	isRenderDue = false;
	activeTasks = tasksByService = undefined;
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
	$("dialog").close();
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
	else noteVisible();
	draw();
};

// Data also grows old while no answer arrives.
setInterval(render, 5000);
follow();
