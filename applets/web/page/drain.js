// The buttons of a node, which run `swarmbox node update`.

/* global h, badge, confirmed, groups, login, post */

// Promises {rows, isBlocked}. The dry run of moves fails if one is impossible, and still prints its rows.
async function readDrainRows(path) {
	const {Output, message, status} = await post(`${path}&dry-run=1`).then(answer => answer.json(), error => error);
	const rows = (Output?.match(/^\{.*/gm) ?? []).map(line => JSON.parse(line));
	if (message && !rows.length) throw Error(message);
	return {rows, isBlocked: Boolean(status)};
}

const DRAIN_TONES = {stops: "bad", "runs on": "busy"};

function forecastList(rows) {
	const rank = row => ["runs on", "stops"].indexOf(row.Drain);
	// Omit the reason of a service that the drain does not harm: that reason describes an
	// outage, not the drain.
	const reasonOf = row => DRAIN_TONES[row.Drain] && row.Reason;
	const alike = groups(rows.toSorted((a, b) => rank(b) - rank(a)), row => row.Drain + reasonOf(row));
	return h(
		"ul",
		[...alike.values()].map(same =>
			h(
				"li",
				badge(same[0].Drain, DRAIN_TONES[same[0].Drain] ?? "ok"),
				" ",
				h("b", same.map(row => row.Service).join(", ")),
				reasonOf(same[0]) && h("", h("small", reasonOf(same[0])))
			)
		)
	);
}

function moveList(rows) {
	return h(
		"ul",
		rows.map(({Name, Kind, Host, Obstacle}) =>
			h("li", Host ? badge(`moves to ${Host}`, "ok") : badge("cannot move", "bad"), ` ${Kind} `, h("b", Name), Obstacle && h("", h("small", Obstacle)))
		)
	);
}

async function planDrain(node, movesData) {
	const path = `swarm/nodes/${node.id}/availability?do=drain${movesData ? "&move-volumes=1" : ""}`;
	const {rows, isBlocked} = await readDrainRows(path);
	return {
		path: !isBlocked && path,
		failureWords: "is incomplete",
		explanation: [
			rows.length > 0
				? (movesData ? moveList : forecastList)(rows)
				: h("p", movesData ? "The node has no data to move." : "The node runs no task."),
			isBlocked && h("p.card.banner.bad", "Something that is in use cannot move, so this drain cannot begin."),
			movesData && !isBlocked && h("p", "The services stop briefly while their data moves. Then the node is drained."),
			h("code", `swarmbox node update --availability drain ${movesData ? "--move-volumes" : "--wait"} ${node.name}`)
		]
	};
}

// eslint-disable-next-line no-unused-vars -- views.js is in the same script
function nodeButtons(node) {
	const activation = {
		path: `swarm/nodes/${node.id}/availability?do=active`,
		explanation: h("p", "The node may get tasks again.")
	};
	const field = {label: "First move projects and data to other nodes", type: "checkbox"};
	return (
		!login.stacks && [
			node.availability !== "active" && confirmed("Activate", node.name, () => activation),
			node.availability !== "drain" && confirmed("Drain", node.name, movesData => planDrain(node, movesData), field)
		]
	);
}
