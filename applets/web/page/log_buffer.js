// The lines of a log that the page keeps, in the order of their time stamps. No element is made
// here.
//
// While the log is followed, new lines displace the oldest. While it is held (paused), the kept
// lines stay. New lines are added while there is room, are then queued, and are finally skipped and
// counted. Lines that match a search have extra room.

/* global searchFor */

// The steps of "Earlier lines": how many lines each task sends, and how many the page keeps in all.
const LOG_DEPTHS = [
	{tail: 100, max: 1000},
	{tail: 1000, max: 5000},
	{tail: 10000, max: 20000}
];
const LOG_HELD_MAX = 10000, // new lines of a held log; as many hits may follow
	LOG_WAITING_MAX = 1000,
	LOG_LATE_MAX = 500, // lines of slow nodes that a held log takes before it drops its oldest
	LOG_CHARACTERS_MAX = 8e6; // of each of these groups of lines

// A line is {key, id, stamp, time, text}. key is unique, and contains all that the task printed in
// the line. id is the task's id.
function compareLines(a, b) {
	return a.time - b.time || (a.stamp > b.stamp) - (a.stamp < b.stamp);
}

// Returns how many of the first lines must go, so that the others are within the limits.
function excessOf(lines, max) {
	let kept = 0;
	for (let characters = 0; kept < Math.min(lines.length, max); kept++) {
		characters += lines.at(-1 - kept).key.length;
		if (characters > LOG_CHARACTERS_MAX) break;
	}
	return lines.length - kept;
}

// room: {lines, characters}. Returns false if the line does not fit.
function takeRoom(room, line) {
	if (room.lines >= LOG_HELD_MAX || room.characters >= LOG_CHARACTERS_MAX) return false;
	room.lines++;
	room.characters += line.key.length;
	return true;
}

// eslint-disable-next-line no-unused-vars -- logs.js is in the same script
class LogBuffer {
	depth = 0; // in LOG_DEPTHS
	search = searchFor("");
	lines = [];
	dropped = 0; // the time of the last line that had to leave the beginning
	// While the log is held: {time: of the last line before, room, roomOfHits, apart: the hits in
	// that room, hasLostHits, waiting: the newest lines, skipped: a count, lastSkipped: a line,
	// unsearched: that count when the present search began}.
	held;
	#arrived = [];
	#keys = new Set();

	// Queues the line until the next settle(). Ignores duplicates, which arrive after a new
	// request.
	add(line) {
		if (this.#keys.has(line.key)) return;
		this.#keys.add(line.key);
		this.#arrived.push(line);
	}

	hold() {
		this.held ??= {
			time: this.lines.at(-1)?.time ?? 0,
			room: {lines: 0, characters: 0},
			roomOfHits: {lines: 0, characters: 0},
			apart: new Set(),
			waiting: [],
			skipped: 0,
			unsearched: 0
		};
	}

	// Resumes following the log after a pause. If lines were skipped meanwhile, keeps only the
	// lines after them, so that the log has no gap.
	follow() {
		if (!this.held) return;
		const {waiting, lastSkipped} = this.held;
		this.held = undefined;
		this.lines = [...this.lines, ...waiting].sort(compareLines);
		if (!lastSkipped) return;
		this.#dropOldest(this.lines.filter(line => compareLines(line, lastSkipped) <= 0).length);
		this.dropped = Math.max(this.dropped, lastSkipped.time);
	}

	setSearch(words) {
		this.search = searchFor(words);
		if (!this.held) return;
		this.held.unsearched = this.held.skipped;
		this.#arrived = [...this.held.waiting.splice(0), ...this.#arrived];
	}

	settle() {
		const {held} = this;
		const arrived = this.#arrived.splice(0);
		for (const line of arrived) (!held || this.#admit(line) ? this.lines : held.waiting).push(line);
		if (arrived.length) this.lines.sort(compareLines);
		const {max} = LOG_DEPTHS[this.depth];
		if (!held) {
			this.#dropOldest(excessOf(this.lines, max));
			return;
		}
		const before = this.lines.filter(line => line.time <= held.time);
		if (excessOf(before, max + LOG_LATE_MAX)) this.#dropOldest(excessOf(before, max));
		for (const line of held.waiting.splice(0, excessOf(held.waiting, LOG_WAITING_MAX))) {
			this.#keys.delete(line.key);
			held.skipped++;
			if (compareLines(line, held.lastSkipped ?? line) >= 0) held.lastSkipped = line;
		}
	}

	// Returns the lines to show. A search match that was kept beyond the line limit has gaps
	// around it, so it is shown only during a search.
	shown() {
		if (!this.search.words) return this.lines.filter(line => !this.held?.apart.has(line));
		return this.lines.filter(line => this.#isHit(line));
	}

	// Returns how many lines have arrived since the log was paused.
	newCount() {
		if (!this.held) return 0;
		const {room, roomOfHits, waiting, skipped} = this.held;
		return room.lines + roomOfHits.lines + waiting.length + skipped;
	}

	#isHit(line) {
		if (line.search !== this.search) line.isHit = this.search.finds(line.text);
		line.search = this.search;
		return line.isHit;
	}

	#admit(line) {
		const {held} = this;
		if (line.time <= held.time || takeRoom(held.room, line)) return true;
		if (!this.search.words || !this.#isHit(line)) return false;
		const fits = takeRoom(held.roomOfHits, line);
		if (fits) held.apart.add(line);
		else held.hasLostHits = true;
		return fits;
	}

	#dropOldest(count) {
		for (const line of this.lines.splice(0, count)) {
			this.#keys.delete(line.key);
			this.dropped = Math.max(this.dropped, line.time);
		}
	}
}
