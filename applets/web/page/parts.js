// The parts that several views use.

const tones = {
	running: "ok",
	completed: "ok",
	ready: "ok",
	complete: "idle",
	shutdown: "idle",
	created: "idle",
	stopped: "idle",
	exited: "bad",
	restarting: "bad",
	unhealthy: "bad",
	failed: "bad",
	rejected: "bad",
	orphaned: "bad",
	down: "bad",
	unreachable: "bad",
	disconnected: "bad",
	paused: "bad",
	rollback_paused: "bad",
	rollback_completed: "idle"
};
const PAGE_ROWS = 50;
let filter = "",
	rowsMax = PAGE_ROWS;

const collator = new Intl.Collator("en", {numeric: true});
const all = type => [...swarm[type].values()];
const sorted = type => all(type).sort((a, b) => collator.compare(a.name, b.name));
const hasWords = (words, text) =>
	words
		.toLowerCase()
		.split(" ")
		.every(word => text.toLowerCase().includes(word));
const matches = (...texts) => !filter || hasWords(filter, texts.join(" "));
// The text of a description from h(), without its buttons and its times.
const textOf = part =>
	Array.isArray(part)
		? part.map(textOf).join("")
		: part?.tag
			? /^(time|button)$/.test(part.tag)
				? ""
				: textOf(part.children)
			: part || part === 0
				? `${part}`
				: "";
// A row must not come and go with these figures.
const MEASURED = ["CPU", "Memory", "Requests", "5xx errors", "Latency"];
// The filter finds whatever a row shows, and also hiddenTextOf(row).
function matching(rows, columns, hiddenTextOf) {
	const cells = Object.keys(columns).flatMap(heading => (MEASURED.includes(heading) ? [] : columns[heading]));
	return filter ? rows.filter(row => matches(hiddenTextOf?.(row), ...cells.map(cell => textOf(cell(row))))) : rows;
}
const count = (n, noun) => `${n.toLocaleString("en")} ${noun}${n === 1 ? "" : "s"}`;
const size = bytes =>
	bytes >= 2 ** 30
		? `${+(bytes / 2 ** 30).toFixed(1)} GB`
		: bytes >= 2 ** 20
			? `${+(bytes / 2 ** 20).toFixed(bytes < 10 * 2 ** 20 ? 1 : 0)} MB`
			: `${Math.ceil(bytes / 1024)} KB`;
const clock = ms => new Date(ms).toTimeString().slice(0, 8);
// In the browser's time zone. Swedish dates have the form 2025-01-31.
const dayFormat = new Intl.DateTimeFormat("sv");
const dated = ms => `${dayFormat.format(ms)} ${clock(ms)}`;

function groups(list, keyOf) {
	const found = new Map();
	for (const item of list) found.get(keyOf(item))?.push(item) ?? found.set(keyOf(item), [item]);
	return found;
}

const serviceOf = task => swarm.service.get(task.service);
const nodeOf = task => swarm.node.get(task.node);
const stackOf = service => service.labels["com.docker.stack.namespace"];
const tasksOf = service => all("task").filter(t => t.service === service.id);
const isJob = service => service.mode.endsWith("job");
const usedBy = service =>
	service.uses.flatMap(
		id => swarm.network.get(id) ?? swarm.secret.get(id) ?? swarm.config.get(id) ?? []
	);
const slotOf = task => `${task.service} ${task.slot || task.node}`;
const slotNameOf = task =>
	`${serviceOf(task)?.name ?? task.id.slice(0, 12)}${task.slot ? `.${task.slot}` : ""}`;

// The active tasks by slotOf(); each drawing finds them once, if it needs them.
let activeTasks;
function predecessorOf(task) {
	activeTasks ??= groups(all("task").filter(t => t.active), slotOf);
	return activeTasks.get(slotOf(task))?.find(t => t.created < task.created);
}

// The managers name the living successors. One that has failed has left the older task in its slot.
const isSuccessor = task =>
	task.active ? Boolean(serviceOf(task)?.successors?.includes(task.id)) : Boolean(predecessorOf(task));
const successorMark = task => (isSuccessor(task) ? " (new)" : "");
const nameOf = object => object.name ?? slotNameOf(object) + successorMark(object);
const taskMatches = task =>
	!filter || matches(nameOf(task), stateOf(task), task.image, task.error, nodeOf(task)?.name);

// The last report of a task on a lost node says "running".
const LIVING = ["running", "unhealthy", "restarting", "paused"];
const stateOf = task =>
	task.state === "ready"
		? "waiting"
		: !LIVING.includes(task.state)
			? task.state
			: nodeOf(task)?.state === "down"
				? "orphaned"
				: task.active
					? task.state
					: "stopping";
const taskTone = task =>
	task.state === "exited" && !task.exit ? "idle" : (tones[stateOf(task)] ?? "busy");
// When a task's state began. The managers know only the start of a task that is in these states.
const sinceOf = task =>
	["stopping", "unhealthy", "paused"].includes(stateOf(task))
		? [h("small", "started"), ago(task.since)]
		: ago(lostAt(task) ?? task.since);
// Returns undefined unless the task's node is down, and 0 if the time is not known.
const lostAt = task => (stateOf(task) === "orphaned" && nodeOf(task)?.state === "down" ? (nodeOf(task).down ?? 0) : undefined);
const restartsOf = task =>
	(task.restarts > 0 || task.exit > 0) && task.exit >= 0 && `${task.restarts}, last exit status ${task.exit}`;
// Stopped replicas need not run, nor the completed ones of a one-off service.
const dueOf = s =>
	Math.max(0, s.desired - (s.stopped ?? 0) - (s.mode === "replicated" ? s.completed : 0));
// The tasks by their services' ids; each drawing finds them once, if it needs them.
let tasksByService;
// A service whose tasks are on their way is not down, unless one of them has failed or is late.
function isComingUp(s) {
	tasksByService ??= groups(all("task"), t => t.service);
	const tasks = tasksByService.get(s.id) ?? [];
	const isRecent = t => t.active || now() - t.since < 30000;
	return (
		!tasks.some(t => isRecent(t) && isFailingTask(t)) &&
		!tasks.some(t => t.active && t.state === "exited") &&
		!hasProblem(s, p => p.severity !== "notice" && OUTAGE_RULES.includes(p.rule))
	);
}
const serviceTone = s =>
	hasProblem(s, p => ["job", "unhealthy", "restarts"].includes(p.rule))
		? "bad"
		: s.job
			? toneOfJob(s.job)
			: !dueOf(s)
				? "idle"
				: s.ready >= dueOf(s)
					? "ok"
					: s.running || isComingUp(s)
						? "busy"
						: "bad";

const hrefOf = object => `#/${object.type}s/${object.id}`;
const link = object => object && h("a", {href: hrefOf(object)}, nameOf(object));
const stackLink = (stack, text = stack) =>
	stack && h("a", {href: `#/stacks/${encodeURIComponent(stack)}`}, text);
const badge = (text, tone = tones[text] ?? "busy") =>
	text && h(`span.badge.${tone}`, text.replace(/^rollback_/, "rollback "));
const section = (title, ...content) => h("section", h("h2", title), content);
const empty = () => h("p.empty", filter ? "Nothing matches the filter." : "Nothing here yet.");
function progressOf(s) {
	if (s.job) return progressOfJob(s);
	if (isJob(s) && serviceTone(s) === "bad" && !s.desired) return "failed";
	if (s.stopped && !dueOf(s)) return "stopped";
	if (s.completed && !dueOf(s)) return `${s.completed} completed`;
	if (isJob(s) && !s.desired) return "not run yet";
	return `${s.running} / ${dueOf(s)}`;
}
const replicas = s => [badge(progressOf(s), serviceTone(s)), hasRouteErrors(s) && badge("5xx errors", "bad")];

// Compose gives each service many labels, so these are folded.
function labelsOf(object) {
	const lines = Object.entries(object.labels)
		.filter(([key]) => !key.startsWith("com.docker.stack."))
		.map(([key, value]) => `${key}=${value}`);
	const isFolded = line => /^(com\.docker\.compose\.|swarmbox\.needs=)/.test(line);
	const folded = lines.filter(isFolded).map(line => h("pre", line));
	return [
		...lines.filter(line => !isFolded(line)).map(line => h("pre", line)),
		folded.length > 0 &&
			h("details", h("summary", `${count(folded.length, "label")} of Compose`), folded)
	];
}

function duration(ms) {
	const s = ms / 1000;
	const [length, unit] = [
		[86400, "d"],
		[3600, "h"],
		[60, "min"]
	].find(([length]) => s >= length) ?? [1, "s"];
	return `${(s / length) | 0} ${unit}`;
}

const ago = ms =>
	ms > 0 &&
	h("time", {title: `${new Date(ms)}`}, now() - ms < 5000 ? "just now" : `${duration(now() - ms)} ago`);

function showRows(n) {
	rowsMax = Math.max(rowsMax, n);
	render();
}
const showMore = () => showRows(rowsMax * 4);

const more = list =>
	list.length > rowsMax &&
	h("p.empty", h("button", {onclick: showMore}, `Show more of ${list.length}`));

// columns: {heading: function that gives a row's cell}. Shows the rows that are matching().
const table = (rows, columns, hiddenTextOf) => wholeTable(matching(rows, columns, hiddenTextOf), columns);

const wholeTable = (rows, columns) =>
	h(
		".card.flush",
		!rows.length
			? empty()
			: h(
					"table",
					h(
						"thead",
						h(
							"tr",
							Object.keys(columns).map(heading => h("th", heading))
						)
					),
					h(
						"tbody",
						rows.slice(0, rowsMax).map(row =>
							h(
								"tr",
								Object.entries(columns).map(([heading, cell]) =>
									h("td", {"data-heading": heading}, cell(row))
								)
							)
						)
					)
				),
		more(rows)
	);

const title = (object, badges, ...acts) =>
	h(
		"",
		h("small", object.type),
		h(".row", h("h1", nameOf(object)), badges, h(".row.push", acts))
	);

const facts = pairs =>
	h(
		"dl.card",
		Object.entries(pairs).map(
			([name, value]) => [value].flat().some(Boolean) && h("", h("dt", name), h("dd", value))
		)
	);

// Every node answers a port of the routing mesh; only a task's node answers a port in host mode.
const ports = service =>
	service.ports.map(({PublishedPort: port, TargetPort: target, Protocol, PublishMode}) => {
		const nodes =
			PublishMode === "host"
				? all("task")
						.filter(t => t.service === service.id && t.active && !isSuccessor(t))
						.map(nodeOf)
				: all("node");
		const host =
			PublishMode !== "host" && !/^(localhost|127\.)/.test(location.hostname)
				? location.hostname
				: nodes.find(node => node?.state === "ready")?.address;
		return Protocol !== "tcp" || !port || !host
			? h("span", `${port || target}/${Protocol}`)
			: h(
					"a",
					{
						href: `http${target % 1000 === 443 ? "s" : ""}://${host}:${port}/`,
						target: "_blank",
						title: `to port ${target}`
					},
					`${port} ↗`
				);
	});

// The addresses at which lb serves a route. With HTTPS, they leave plain HTTP out.
const addressesOf = ({hosts, paths, listens}) =>
	listens
		.filter(([scheme]) => scheme !== "http" || !listens.some(([other]) => other === "https"))
		.flatMap(([scheme, port]) =>
			(hosts.length ? hosts : ["*"]).flatMap(host =>
				(paths.length ? paths : [""]).map(path => {
					const isUsual = port === {http: 80, https: 443}[scheme];
					return `${scheme}://${host}${isUsual ? "" : `:${port}`}${path}`;
				})
			)
		);
const routesOf = service => [...new Set(service.routes?.flatMap(addressesOf))];
const routeLink = (address, hidden = /^http:../) =>
	/^https?:\/\/[^*]+$/.test(address)
		? h("a", {href: address, target: "_blank"}, `${address.replace(hidden, "")}\u00a0↗`)
		: h("span", address);

// When the last certificate for an address expires.
function expiryOf(service, address) {
	const names = service.routes.flatMap(route =>
		route.chains.flatMap((chains, i) =>
			addressesOf({...route, hosts: route.hosts.slice(i, i + 1)}).includes(address) ? chains : []
		)
	);
	const ends = all("secret").flatMap(s => (names.includes(s.name) && s.expires) || []);
	// A limited login does not see the certificates of other stacks.
	if (!names.length || (login.stacks && !ends.length)) return "";
	return ends.length ? new Date(Math.max(...ends)).toISOString().slice(0, 10) : "no certificate";
}

function serviceTable(services) {
	const columns = {
		Service: link,
		Replicas: s => [
			replicas(s),
			!/completed/.test(s.update) && badge(s.update),
			s.mode !== "replicated" && h("small", isJob(s) ? "job" : "global"),
			s.job && h("small.runs", runsOf(s))
		],
		CPU: s => loads.get(s.id)?.CPU,
		Memory: s => loads.get(s.id)?.Memory,
		Image: s => imageCode(imageOf(s)),
		Addresses: s => [
			routesOf(s).slice(0, 3).map(address => routeLink(address, /^https?:../)),
			routesOf(s).length > 3 && h("small", `and ${routesOf(s).length - 3} more`),
			ports(s)
		],
		Changed: s => ago(s.edited)
	};
	const found = matching(services, columns, s => [s.image, s.mode, s.update, ...routesOf(s)].join(" "));
	const {poller, loads} = pollLoads(found.slice(0, rowsMax));
	return h("", poller, wholeTable(found, columns));
}

// usage: the answer to /swarm/usage, if the table has those columns.
const taskTable = (tasks, usage) =>
	table(
		tasks.toSorted(
			(a, b) =>
				b.active - a.active ||
				(a.active && (a.slot - b.slot || isSuccessor(a) - isSuccessor(b))) ||
				b.created - a.created
		),
		{
			Task: link,
			State: t => badge(stateOf(t)),
			Node: t => link(nodeOf(t)),
			...(usage && {
				CPU: t => loadOf([t], usage).CPU,
				Memory: t => loadOf([t], usage).Memory
			}),
			Image: t => imageCode(imageOf(t)),
			...(tasks.some(restartsOf) && {Restarts: restartsOf}),
			Since: sinceOf,
			Error: t => t.error && h("span.error.tone.bad", t.error)
		},
		t => t.image
	);

const loadLines = node =>
	node.load &&
	h(
		".load",
		["CPU", "Memory", "Disk"].map((name, i) => {
			const values = node.load.map(report => report[i]),
				last = values.at(-1);
			const points = [values[0], ...values].map((value, x) => [x, 103 - value]);
			return h(
				last < 90 ? ".info" : ".busy",
				h("small", name),
				h("b", `${last}%`),
				h(
					"svg",
					{
						viewBox: `0 0 ${values.length} 106`,
						preserveAspectRatio: "none",
						role: "img",
						"aria-label": `${name} was between ${Math.min(...values)} and ${Math.max(...values)}%`
					},
					h("path", {d: `M${points}V106H0`}),
					h("polyline", {points: `${points}`})
				)
			);
		})
	);

// On a crowded node, one tile stands for all tasks of a service in one state. Problems come first.
function taskTiles(node, tasks) {
	const keyOf = t => (tasks.length > 16 ? t.service + t.state + isSuccessor(t) : t.id);
	const nameOfAll = task => (serviceOf(task)?.name ?? slotNameOf(task)) + successorMark(task);
	const tiles = [...groups(tasks, keyOf).values()]
		.map(same => [
			same[0],
			same.length,
			same.length > 1 ? nameOfAll(same[0]) : nameOf(same[0]),
			taskTone(same[0])
		])
		.sort((a, b) => (a[3] === "ok") - (b[3] === "ok") || collator.compare(a[2], b[2]));
	return h(
		".row.tasks",
		tiles.slice(0, 16).map(([task, n, name, tone]) =>
			h(
				`a.task.mark.${tone}`,
				{
					href: hrefOf((n > 1 && serviceOf(task)) || task),
					title: stateOf(task),
					"aria-label": `${name}${n > 1 ? ` × ${n}` : ""}, ${stateOf(task)}`
				},
				name,
				n > 1 && ` × ${n}`
			)
		),
		tiles.length > 16 && h("a.task.idle", {href: hrefOf(node)}, `all ${tasks.length}`),
		!tiles.length && swarm.isWhole && h("small", login.stacks ? "No tasks of your stacks" : "No tasks")
	);
}

const nodeBadges = node => [
	badge(node.state),
	node.availability !== "active" && badge(node.availability)
];

function nodeCards(max) {
	const tasks = groups(
		all("task").filter(
			t =>
				(t.active || (taskTone(t) === "bad" && now() - t.changed < 15000)) && taskMatches(t)
		),
		t => t.node
	);
	const nodes = sorted("node").filter(
		node => tasks.has(node.id) || matches(node.name, node.role, node.state, node.availability, node.address, node.message)
	);
	if (nodes.length > max) nodes.sort((a, b) => (a.state === "ready") - (b.state === "ready"));
	return [
		h(
			".nodes",
			nodes
				.slice(0, max)
				.map(node =>
					h(
						`article.card.stack.${tones[node.state]}`,
						{"aria-label": `Node ${node.name}`},
						h(
							".row",
							h("h3", link(node)),
							h("small", `${node.role} · ${node.address}`),
							h(".row.push", nodeBadges(node))
						),
						loadLines(node),
						node.message && h("small", node.message, node.down > 0 && [", ", ago(node.down)]),
						taskTiles(node, tasks.get(node.id) ?? [])
					)
				)
		),
		!nodes.length
			? empty()
			: nodes.length > max &&
				h("p.empty", h("a", {href: "#/nodes"}, `All ${nodes.length} nodes`))
	];
}

// One lane for each slot, and one for its successors. A dotted line leads from a task's creation to its start.
// The active task lies on top. The axis ends at the present at the latest.
function timeLine(service, tasks) {
	const begin = service.started || tasks.reduce((first, t) => Math.min(first, t.created), now());
	const last =
		service.ended ||
		tasks.reduce(
			(last, t) => Math.max(last, taskTone(t) === "busy" ? now() : t.changed),
			service.update ? service.changed : begin
		);
	const margin = Math.max(last - begin, 2000) / 5,
		from = begin - margin,
		to = Math.max(last, Math.min(last + 3 * margin, now()));
	const isLong = to - from > 86400000;
	const x = ms => Math.max(0, Math.min(100, ((ms - from) / (to - from)) * 100));
	const span = (start, end) => `left:${x(start)}%;width:${x(end) - x(start)}%`;
	const endOf = t =>
		lostAt(t) || (LIVING.includes(t.state) || (t.active && taskTone(t) === "busy") ? to : t.since);
	const lanes = [
		...groups(
			tasks.filter(t => endOf(t) > from && t.created <= to),
			t => slotOf(t) + isSuccessor(t)
		)
	].sort(([, [a]], [, [b]]) => a.slot - b.slot || collator.compare(slotOf(a), slotOf(b)) || isSuccessor(a) - isSuccessor(b));
	return h(
		".card.stack",
		service.update &&
			h(
				".row",
				badge(service.update),
				h("span", service.message),
				ago(service.ended || service.paused || service.started)
			),
		lanes.slice(0, rowsMax).map(([, same]) =>
			h(
				".lane",
				h("small.cut", same[0].slot ? slotNameOf(same[0]) : nodeOf(same[0])?.name, successorMark(same[0])),
				h(
					"",
					same.map(t => h("i", {style: span(t.created, t.started || endOf(t))})),
					same.toSorted((a, b) => a.active - b.active).map(t =>
						h(
							`a.task.${taskTone(t)}`,
							{
								href: hrefOf(t),
								style: span(t.started || t.since, endOf(t)),
								title: `${imageOf(t)}: ${stateOf(t)}`
							},
							imageOf(t).split("/").at(-1)
						)
					)
				)
			)
		),
		h(
			".lane",
			h("time", !isLong && dayFormat.format(from) !== dayFormat.format(now()) && dayFormat.format(from)),
			h(
				".row",
				(isLong ? [from, to] : [from, (from + to) / 2, to]).map(ms =>
					h("time", {datetime: new Date(ms).toISOString()}, isLong ? dayFormat.format(ms) : clock(ms))
				)
			)
		)
	);
}

// A narrower screen would cut the graph off, or shrink its text.
const narrowScreen = matchMedia("(max-width: 759px)");

// What the graph shows, with one row for each service.
const graphAsList = services =>
	h(
		"ul.card.flush.uses",
		{"aria-label": "What talks to what"},
		services.map(s =>
			h(
				"li.row.tasks",
				h(`a.task.mark.${serviceTone(s)}`, {href: hrefOf(s)}, `${s.name} · ${progressOf(s)}`),
				s.ports.map(p => h("span.badge.info", `port ${p.PublishedPort}`)),
				h(
					".row.tasks",
					usedBy(s).map(object =>
						h(
							`a.task.${object.type === "network" ? "info" : "idle"}`,
							{href: hrefOf(object)},
							`${object.type} ${object.name}`
						)
					)
				)
			)
		)
	);

// Three columns: published ports, services, and what they use. Services that share a network can
// talk to each other.
function graph(services) {
	services.sort((a, b) => !a.ports.length - !b.ports.length || b.uses.length - a.uses.length);
	if (narrowScreen.matches) return graphAsList(services);
	const used = [...new Set(services.flatMap(usedBy))];
	const middle = object => {
		const rows = services.flatMap((s, i) => (s.uses.includes(object.id) ? i : []));
		return rows[0] + rows.at(-1);
	};
	used.sort((a, b) => middle(a) - middle(b));
	const height = Math.max(services.length, used.length) * 52;
	const y = (list, item) => 44 + ((list.indexOf(item) + 0.5) * height) / list.length;
	const toneOf = object => (object.type === "network" ? "info" : "idle");
	const box = (object, x, y, width, tone, text) =>
		h(
			`a.${tone}`,
			{href: hrefOf(object)},
			h("rect", {x, y: y - 17, width, height: 34, rx: tone === "info" ? 17 : 7}),
			h(
				"text",
				{x: x + width / 2, y: y + 4.5},
				text.length > width / 7.5 ? `…${text.slice(-width / 7.5)}` : text
			)
		);
	return h(
		".card.flush",
		h(
			"svg.graph",
			{viewBox: `0 0 920 ${height + 56}`, role: "group", "aria-label": "What talks to what"},
			[
				[85, "Published ports"],
				[350, "Services"],
				[780, "Networks, secrets, configs"]
			].map(([x, title]) => h("text", {x, y: 30}, title)),
			services.map(s => {
				const at = y(services, s);
				return h(
					"g",
					{
						role: "group",
						"aria-label": `${s.name} uses ${usedBy(s).map(nameOf).join(", ") || "nothing"}`
					},
					usedBy(s).map(object =>
						h(`path.${toneOf(object)}`, {
							"stroke-dasharray": object.type !== "network" && 4,
							d: `M470 ${at}C565 ${at} 565 ${y(used, object)} 660 ${y(used, object)}`
						})
					),
					s.ports.length > 0 && [
						h("path.info", {d: `M150 ${at}H230`}),
						box(s, 20, at, 130, "info", s.ports.map(p => p.PublishedPort).join(", "))
					],
					box(s, 230, at, 240, serviceTone(s), `${s.name} · ${progressOf(s)}`)
				);
			}),
			used.map(object =>
				box(
					object,
					660,
					y(used, object),
					240,
					toneOf(object),
					`${object.type} ${object.name}`
				)
			)
		)
	);
}

const shortImage = image => image.replace(/@sha256:(.{12}).*/, "@$1");
// Tells the versions of one tag apart.
const imageOf = x => (x.digest ? `${x.image}@${x.digest}` : x.image);
// A table leaves out the registry and the path of a long image, so that the name and the tag stay in sight.
const imageCode = (image, title = image) =>
	h(
		"code.image",
		{title},
		image
			.replace(/^.{16,}\//, "…/")
			.split(/(?=[:@])/)
			.map((part, i) => [i > 0 && h("wbr"), part])
	);
