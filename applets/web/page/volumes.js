// The swarm's volumes (GET /swarm/volumes), in the list of all and on a service's page.

/* global h, ago, all, badge, collator, link, matching, polled, section, swarm, table, whenLoaded */

const VOLUME_TONES = {
	"in use": "ok",
	stopped: "idle",
	unused: "idle",
	waiting: "bad",
	lost: "bad",
	undecided: "bad"
};

function hostOf(id, name) {
	return link(swarm.node.get(id)) ?? h("span", name);
}

// In decimal units, as `volume ls` prints them.
function diskSize(bytes) {
	const units = ["B", "kB", "MB", "GB", "TB", "PB"];
	const unit = Math.min(Math.floor((String(bytes).length - 1) / 3), units.length - 1);
	return `${Math.floor((bytes * 10) / 1000 ** unit) / 10} ${units[unit]}`;
}

function sizeOf(holder) {
	if (holder.Empty) return "empty";
	return holder.Bytes >= 0 && diskSize(holder.Bytes);
}

function holderLine(holder, ...more) {
	return h(
		".row",
		hostOf(holder.NodeID, holder.Host),
		h("small", holder.Shared ? "shared storage" : sizeOf(holder)),
		holder.NodeState !== "ready" && badge(holder.NodeState, "bad"),
		more
	);
}

// Returns true if the volume's data on this host (holder) is old data. If a volume has a home node,
// the data on other hosts is old.
function isLeft(volume, holder) {
	const followed = volume.Users.length > 0 && volume.Users.every(user => user.Bound);
	return (
		["left", "doomed"].includes(holder.Standing) ||
		(holder.Standing === "own" && Boolean(volume.NodeID) && followed) ||
		(holder.Standing === "unsorted" && Boolean(volume.NodeID) && !volume.Question)
	);
}

function oldDataLine(volume, old) {
	const holder = volume.Holders.find(other => other.NodeID === old.NodeID);
	return [
		holderLine(
			{...holder, Empty: holder.Empty && !old.Path, Bytes: old.Bytes},
			holder.Standing === "doomed" && badge("removing")
		),
		old.Path && h("small.remark", old.Path),
		h("small.remark", `'swarmbox volume prune' ${old.Spared ? `keeps it: ${old.Spared}` : "deletes it"}`)
	];
}

function copyOf(volume) {
	const copy = volume.Copy;
	if (!copy) return h("small", "none");
	return [
		copy.CopiedAt
			? h(".row", hostOf(copy.NodeID, volume.CopyHost), ago(Date.parse(copy.CopiedAt)))
			: badge("no copy yet"),
		copy.Err && h("span.error.tone.bad", copy.Err),
		volume.CopyAge >= 0 &&
			volume.FailoverObstacle &&
			h(
				"span.error.tone.bad",
				`${volume.FailoverHost ? "Fails over only in part" : "Cannot fail over"}: ${volume.FailoverObstacle}`
			)
	];
}

function backupOf(backup) {
	if (backup.Omitted) return [badge("not covered", "idle"), h("small", backup.Omitted)];
	return [
		backup.SavedAt ? ago(Date.parse(backup.SavedAt)) : badge("none yet"),
		[backup.Err, backup.RepositoryErr].map(text => text && h("span.error.tone.bad", text))
	];
}

function stateOfVolume(volume) {
	return [
		badge(volume.State, VOLUME_TONES[volume.State]),
		volume.MoveHost && h("span", "to ", hostOf(volume.Move.To, volume.MoveHost)),
		volume.Move?.Copy?.Err && h("span.error.tone.bad", volume.Move.Copy.Err)
	];
}

function usersOfVolume(volume) {
	return volume.Users.map(user =>
		h(
			"a",
			{href: `#/services/${user.ServiceID}`},
			user.Slot ? `${user.Name}.${user.Slot}` : user.Name
		)
	);
}

// Returns the banners above the table: what the operator must decide or know about the volume. The
// texts of a question and of a data loss already contain the volume's name.
function remarksOf(volume) {
	const notes = [volume.Err, ...volume.Holders.map(holder => holder.Err)];
	return [
		volume.Question && h("p.card.banner.bad", volume.Question),
		volume.LossText && h("p.card.banner.busy", volume.LossText),
		notes.map(text => text && h("p.card.banner.busy", h("b", `${volume.Alias ?? volume.Name}: `), text))
	];
}

const VOLUME_COLUMNS = {
	Volume: v => [h("span.name", v.Alias ?? v.Name), !v.Alias && v.Key && h("small", v.Key)],
	State: stateOfVolume,
	"Host and size": v => v.Holders.filter(o => !isLeft(v, o)).map(o => holderLine(o)),
	"Used by": usersOfVolume,
	Copy: copyOf,
	Backup: v => (v.Backup ? backupOf(v.Backup) : h("a", {href: "#/backups"}, badge("off"))),
	"Old data": v => v.OldData.map(old => oldDataLine(v, old))
};

function volumeTable(volumes) {
	const storedName = v => v.Name;
	const shown = matching(volumes, VOLUME_COLUMNS, storedName).toSorted((a, b) =>
		collator.compare(a.Alias ?? a.Name, b.Alias ?? b.Name)
	);
	return h(".stack", shown.map(remarksOf), table(shown, VOLUME_COLUMNS, storedName));
}

// Returns a key that changes when data has arrived somewhere, a host is back, or a new leader lacks
// the sizes.
function placesOf(volumes) {
	const holders = volumes.flatMap(v => v.Holders.map(o => [v.Name, o.NodeID, o.NodeState, o.Standing]));
	const leader = all("node").find(node => node.role === "leader");
	return JSON.stringify([holders, volumes.map(v => v.State === "moving" || v.State === "restoring"), leader?.id]);
}

// Measuring reads all of a volume's folders. So only each hundredth request asks for it, and the
// request after a change.
function pollVolumes(filters) {
	let places, hasChanged;
	async function read(answer) {
		const volumes = await answer.json();
		hasChanged = places !== undefined && places !== placesOf(volumes);
		places = placesOf(volumes);
		return volumes;
	}
	const query = `filters=${encodeURIComponent(JSON.stringify(filters))}`;
	const moreOf = round => (hasChanged || round % 100 === 0 ? "&measure=1" : "");
	return polled(`swarm/volumes?${query}`, {what: "The volumes", moreOf, read});
}

// eslint-disable-next-line no-unused-vars -- views.js is in the same script
function volumeList() {
	const poll = pollVolumes({});
	return [poll.poller, whenLoaded(poll, volumeTable)];
}

// eslint-disable-next-line no-unused-vars -- as above
function volumesOfService(service) {
	if (!service.volumes) return false;
	const poll = pollVolumes({service: [service.id]});
	return [poll.poller, section("Volumes", whenLoaded(poll, volumeTable))];
}
