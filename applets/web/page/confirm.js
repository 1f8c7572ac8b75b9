// Buttons that say what will happen before they change the swarm, and the banners of their commands.

/* global $, count, h, login, patch, post, render, toast */

// The commands that still run, or whose failure or warnings have not been dismissed:
// {name, error, warnings}.
const commands = new Set();

// The API lists its warnings, and `compose` prints them. Some answers have no body.
async function readWarnings(answer) {
	const {Warnings, Output} = JSON.parse((await answer.text()) || "{}");
	return Warnings ?? [...(Output ?? "").matchAll(/^(?:swarmbox: )?warning: (.*)/gm)].map(m => m[1]);
}

async function runCommand(name, {path, isAwaited, awaitOutcome}, input) {
	const command = {name};
	if (isAwaited || awaitOutcome) commands.add(command);
	render();
	try {
		const answer = await post(path + (input ? `&${input.name}=${input.value}` : ""));
		const warnings = await readWarnings(answer);
		toast(`${name}: ${isAwaited ? "done" : "accepted"}`);
		if (awaitOutcome) toast(`${name}: ${await awaitOutcome()}`);
		command.warnings = warnings;
	} catch (error) {
		command.error = error.status
			? error.message
			: "The manager does not answer. The command may have had its effect: see the audit log.";
	}
	if (command.error || command.warnings.length) {
		commands.add(command);
		scrollTo(0, 0);
	} else {
		commands.delete(command);
	}
	render();
}

function outcomeOfCommand({error, warnings}) {
	if (error) return " has failed";
	return warnings ? ` has ${count(warnings.length, "warning")}` : " is running…";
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
				h(
					".row",
					h("b", command.name, outcomeOfCommand(command)),
					(command.error || command.warnings) &&
						h("button.push", {onclick: dismiss(command)}, "Dismiss")
				),
				command.error ? h("pre", command.error) : command.warnings?.map(text => h("p", text))
			)
		)
	);
}

async function askFirst(label, name, prepare) {
	const dialog = $("dialog"),
		key = {};
	const show = plan =>
		patch(dialog, [
			h(
				"form.stack",
				{
					method: "dialog",
					key,
					onsubmit: () => void runCommand(`${label} ${name}`, plan, $("dialog input"))
				},
				h("h2", {id: "question"}, `${label} ${name}?`),
				h(".stack", {"aria-live": "polite"}, plan.explanation),
				h(
					".row",
					h("button.push", {type: "button", onclick: () => dialog.close()}, "Cancel"),
					h("button.main", {disabled: !plan.path}, label)
				)
			)
		]);
	show({explanation: h("p.empty", "Asking what would happen…")});
	dialog.showModal();
	let plan;
	try {
		plan = await prepare();
	} catch (error) {
		plan = {explanation: h("p.card.banner.bad", error.message)};
	}
	// A late answer must not replace the next question.
	if (dialog.firstChild.given.key !== key) return;
	show(plan);
	$("dialog input")?.focus();
	$("dialog input")?.select();
}

// prepare() returns or promises {explanation, path, isAwaited}. Without a path, the dialog cannot be
// confirmed. An input in the explanation adds its parameter. isAwaited: the answer comes at the end.
// Else the plan may have awaitOutcome(), which promises the word for that end.
// eslint-disable-next-line no-unused-vars -- acts.js is in the same script
function confirmed(label, name, prepare) {
	return (
		login.role === "operator" && h("button", {onclick: () => askFirst(label, name, prepare)}, label)
	);
}
