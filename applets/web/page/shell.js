// A shell in a task, on a terminal with the part of ECMA-48 that shells, top, less and vi use.

// Returns the class of the nearest of the six colours, all of which can be read on the screen.
// numbers: [5, index in the table of 256] or [2, red, green, blue].
function nearestColour([kind, ...values]) {
	const cube = values[0] - 16;
	if (kind === 5 && cube < 0) return `c${values[0] % 8}`;
	const parts = kind === 5 ? (cube < 216 ? [cube / 36, (cube / 6) % 6, cube % 6].map(Math.floor) : []) : values.slice(-3);
	return `c${parts.reduce((bits, part, i) => bits | ((part > Math.max(...parts) * 0.6) << i), 0)}`;
}

function terminal(height, width, answer) {
	const blank = n => Array(n).fill([" ", ""]);
	const rows = Array.from({length: height}, () => blank(width)),
		past = [];
	let x = 0,
		y = 0,
		top = 0,
		bottom = height - 1,
		colour = "",
		isInverse,
		saved = [0, 0],
		rest = "";

	function scroll(from, to, n = 1) {
		for (n = Math.min(n, height); n--; rows.splice(to, 0, blank(width))) {
			const [row] = rows.splice(from, 1);
			if (!from && past.push(row.map(cell => cell[0]).join("")) > 1000) past.shift();
		}
	}
	const lineFeed = () => (y === bottom ? scroll(top, bottom) : (y = Math.min(y + 1, height - 1)));
	const erase = mode => rows[y].fill([" ", ""], mode ? 0 : x, mode === 1 ? x + 1 : width);

	// 38, 48 and 58 are followed by the numbers of a colour. Backgrounds and underlines are not shown.
	function setLook(numbers) {
		while (numbers.length) {
			const n = numbers.shift();
			const values = [38, 48, 58].includes(n) && numbers.splice(0, numbers[0] === 5 ? 2 : 4);
			if ([0, 7, 27].includes(n)) isInverse = n === 7;
			if (n === 38) colour = nearestColour(values);
			else if (!n || /^[39].$/.test(n)) colour = `c${n % 10}`;
		}
	}

	function control(letter, numbers) {
		const [mode, second] = numbers,
			n = Math.min(mode || 1, 999);
		({
			A: () => (y -= n),
			B: () => (y += n),
			C: () => (x += n),
			D: () => (x -= n),
			G: () => (x = n - 1),
			d: () => (y = n - 1),
			H: () => ([y, x] = [n - 1, (second || 1) - 1]),
			J: () =>
				rows.forEach((row, i) =>
					i === y
						? erase(mode)
						: (mode > 1 || (mode ? i < y : i > y)) && row.fill([" ", ""])
				),
			K: () => erase(mode),
			L: () => scroll(bottom, y, n),
			M: () => scroll(y, bottom, n),
			P: () => rows[y].push(...blank(rows[y].splice(x, n).length)),
			X: () => rows[y].fill([" ", ""], x, x + n),
			"@": () =>
				(rows[y] = [...rows[y].slice(0, x), ...blank(n), ...rows[y].slice(x)].slice(
					0,
					width
				)),
			r: () =>
				([top, bottom] = [Math.min(n, height) - 1, Math.min(second || height, height) - 1]),
			n: () => mode === 6 && answer(`\x1b[${y + 1};${x + 1}R`),
			m: () => setLook(numbers)
		})[letter]?.();
		if (letter !== "m") x = Math.max(0, Math.min(x, width - 1));
		y = Math.max(0, Math.min(y, height - 1));
	}

	const simple = {
		"\r": () => (x = 0),
		"\n": lineFeed,
		"\b": () => (x &&= x - 1),
		"\t": () => (x = Math.min((x | 7) + 1, width - 1)),
		"\x1bM": () => (y === top ? scroll(bottom, top) : (y &&= y - 1)),
		"\x1b7": () => (saved = [x, y]),
		"\x1b8": () => ([x, y] = saved)
	};

	// Takes output, and returns the screen.
	return text => {
		text = rest + text;
		rest = text.match(/\x1b(\[[\d;?]{0,40}|\][^\x07\x1b]{0,200}|[()])?$/)?.[0] ?? "";
		for (const [token, numbers, letter] of text
			.slice(0, text.length - rest.length)
			.matchAll(/\x1b\[([\d;]*)([@-~])|\x1b\[[ -?]*.|\x1b\][^\x07\x1b]*|\x1b[()]?.|./gsu)) {
			if (letter) control(letter, numbers.split(";").map(Number));
			else if (token < " ") simple[token]?.();
			else {
				if (x >= width) {
					x = 0;
					lineFeed();
				}
				rows[y][x++] = [token, isInverse ? "inverse" : colour];
			}
		}
		return [
			h("", past.join("\n")),
			rows.map((row, i) => {
				const runs = [];
				row.forEach(([letter, look], column) => {
					if (i === y && column === x) look = "inverse";
					runs.at(-1)?.[0] === look
						? (runs.at(-1)[1] += letter)
						: runs.push([look, letter]);
				});
				return h(
					"",
					runs.map(([look, text]) => h(`span.${look}`, text))
				);
			})
		];
	};
}

const keyCodes = {
	Enter: "\r",
	Backspace: "\x7f",
	Tab: "\t",
	Escape: "\x1b",
	ArrowUp: "\x1b[A",
	ArrowDown: "\x1b[B",
	ArrowRight: "\x1b[C",
	ArrowLeft: "\x1b[D",
	Home: "\x1b[1~",
	End: "\x1b[4~",
	Delete: "\x1b[3~",
	PageUp: "\x1b[5~",
	PageDown: "\x1b[6~"
};

async function runShell(task, element, signal) {
	const Height = 24,
		Width = ((element.clientWidth - 44) / 7.6) | 0,
		decoder = new TextDecoder();
	let id,
		typed = [],
		isSending;
	// The manager takes one piece of input at a time.
	async function send(text) {
		typed = [...typed, ...new TextEncoder().encode(text)];
		if (isSending) return;
		for (isSending = true; id && typed.length;)
			await post(`swarm/exec/${id}`, {
				Data: btoa(String.fromCharCode(...typed.splice(0, 4096)))
			}).catch(error => id && toast(error.message));
		isSending = false;
	}
	patch(element, [
		h("pre.screen", {
			role: "log",
			"aria-label": "Shell output",
			tabindex: 0,
			onclick: () => getSelection().isCollapsed && input.focus()
		}),
		h("textarea", {
			"aria-label": "Shell input",
			autocapitalize: "off",
			oninput: () => {
				show("", true);
				send(input.value);
				input.value = "";
			},
			onkeydown(event) {
				const {key, ctrlKey, shiftKey} = event;
				const code =
					ctrlKey && /^[a-uw-z]$/.test(key)
						? String.fromCharCode(key.charCodeAt() & 31)
						: !shiftKey && keyCodes[key];
				if (!code) return;
				event.preventDefault();
				show("", true);
				send(code);
			}
		})
	]);
	const [screen, input] = element.children,
		draw = terminal(Height, Width, send);
	// The screen holds still while the reader has scrolled back.
	const isAtEnd = () => screen.scrollHeight - screen.scrollTop - screen.clientHeight < 4;
	let isBehind = false;
	const show = (text, jumps) => {
		const lines = draw(text);
		isBehind = !jumps && !isAtEnd();
		if (isBehind) return;
		patch(screen, lines);
		screen.scrollTop = screen.scrollHeight;
	};
	screen.onscroll = () => isBehind && isAtEnd() && show("");
	let end = "the connection has ended";
	show("");
	input.focus();
	await post(
		`tasks/${task.id}/exec`,
		{
			Cmd: ["sh", "-c", "command -v bash >/dev/null && exec bash; exec sh"],
			Env: ["TERM=linux"],
			Tty: true,
			AttachStdin: true,
			Height,
			Width
		},
		signal
	)
		.then(answer =>
			readObjects(answer, lines => {
				for (const line of lines) {
					if (line.ID) {
						id = line.ID;
						send("");
					}
					if (line.Data) show(decoder.decode(fromBase64(line.Data), {stream: true}));
					if (line.End) end = line.Err || `exit status ${line.ExitCode ?? 0}`;
				}
			})
		)
		.catch(error => error.status && (end = error.message));
	id = null;
	show(`\r\n[${end}]`);
}

const shell = task =>
	section(
		"Shell",
		h(".shell", {key: task.id, mount: (element, signal) => runShell(task, element, signal)}),
		h("small", "Shift+Tab leaves the terminal.")
	);
