// Buttons that say what will happen before they change the swarm, and the banners of their commands.

/* global $, count, h, login, patch, post, render, toast, withCommands */

const TYPING_PAUSE_MS = 250;

// The commands that still run, or whose failure or warnings have not been dismissed:
// {name, state, error, output, warnings}.
const commands = new Set();

// The API lists its warnings, and a command prints them. Some answers have no body.
async function readWarnings(answer) {
	const {Warnings, Output} = JSON.parse((await answer.text()) || "{}");
	return Warnings ?? [...(Output ?? "").matchAll(/^(?:swarmbox: )?warning: (.*)/gm)].map(m => m[1]);
}

const NO_ANSWER = "The manager does not answer. The command may have had its effect: see the audit log.";

async function runCommand(name, {path, awaitOutcome, failureWords = "has failed"}) {
	const command = {name, state: "is running…", warnings: []};
	commands.add(command);
	render();
	try {
		command.warnings = await readWarnings(await post(path));
		render();
		command.warnings.push(...((await awaitOutcome?.())?.warnings ?? []));
		command.state = `has ${count(command.warnings.length, "warning")}`;
		toast(`${name}: done`);
	} catch (error) {
		command.state = error.status ? failureWords : "has an unknown outcome";
		command.error = error.status ? error.message : NO_ANSWER;
		command.output = error.Output;
	}
	if (command.error || command.warnings.length) {
		commands.add(command);
		scrollTo(0, 0);
	} else {
		commands.delete(command);
	}
	render();
}

// eslint-disable-next-line no-unused-vars -- views.js is in the same script
function commandBanners() {
	const dismiss = command => () => commands.delete(command) && render();
	return h(
		".stack",
		{hidden: !commands.size, "aria-live": "polite"},
		[...commands].map(command =>
			h(
				`.card.banner.stack.${command.error ? "bad" : "busy"}`,
				h(".row", h("b", `${command.name} ${command.state}`), h("button.push", {onclick: dismiss(command)}, "Dismiss")),
				command.error && h("pre", command.error),
				command.output && h("details", h("summary", "The command's output"), h("pre", command.output)),
				command.warnings.map(text => h("p", withCommands(text)))
			)
		)
	);
}

// Numbers the dry runs, so that a slow answer does not replace the answer to a later one.
let questionCount = 0;

function askFirst(label, name, prepare, field) {
	const dialog = $("dialog"),
		key = {};
	const {label: fieldLabel, ...attributes} = field ?? {};
	const show = plan =>
		patch(dialog, [
			h(
				"form.stack",
				{method: "dialog", key, onsubmit: () => void runCommand(`${label} ${name}`, plan)},
				h("h2", {id: "question"}, `${label} ${name}?`),
				field && h(`label.${field.type}`, fieldLabel, h("input", {...attributes, oninput: () => ask(TYPING_PAUSE_MS)})),
				h(".stack", {"aria-live": "polite"}, plan.explanation),
				h(
					".row",
					h("button.push", {type: "button", onclick: () => dialog.close()}, "Cancel"),
					h("button.main", {disabled: !plan.path}, label)
				)
			)
		]);
	function ask(pauseMs) {
		const question = ++questionCount;
		show({explanation: h("p.empty", "Asking what would happen…")});
		setTimeout(async () => {
			if (question !== questionCount) return;
			const input = $("dialog input");
			let plan;
			try {
				if (input?.validationMessage) throw Error(input.validationMessage);
				plan = await prepare(field?.type === "checkbox" ? input.checked : input?.valueAsNumber);
			} catch (error) {
				plan = {explanation: h("p.card.banner.bad", withCommands(error.message))};
			}
			if (question === questionCount) show(plan);
		}, pauseMs);
	}
	ask(0);
	dialog.showModal();
	$("dialog input")?.select();
}

// prepare(value) returns or promises the plan {explanation, path}. Without a path, the dialog cannot
// be confirmed. The answer to that path is the outcome, unless the plan has awaitOutcome() from
// outcomes.js. The plan's failureWords replace "has failed".
// field: the label and the attributes of a number or a checkbox. Each new value gets a new plan.
// eslint-disable-next-line no-unused-vars -- acts.js is in the same script
function confirmed(label, name, prepare, field) {
	return login.role === "operator" && h("button", {onclick: () => askFirst(label, name, prepare, field)}, label);
}
