// Puts a service's member `job` into words. The manager decides (api/services/job_outcome.h).

/* global h, ago, dated, duration, now */

// eslint-disable-next-line no-unused-vars -- parts.js is in the same script
function toneOfJob({state, result}) {
	if (state === "running") return "ok";
	if (state === "pending") return "busy";
	return result === "failed" ? "bad" : "idle";
}

// eslint-disable-next-line no-unused-vars -- as above
function progressOfJob({job: {state, result}, completed}) {
	if (state !== "idle") return state;
	if (result === "completed" && completed > 0) return `${completed} completed`;
	return result ?? "not run yet";
}

function resultOfJob({result, exit, ended}) {
	return [result, exit > 0 && ` with status ${exit}`, " ", ago(ended)];
}

// eslint-disable-next-line no-unused-vars -- views.js is in the same script
function lastRunOf(job) {
	if (!job.result) return job.state === "idle" && "not run yet";
	return [resultOfJob(job), !job.exit && job.error && h("span.error.tone.bad", job.error)];
}

// A run that lasts beyond the next scheduled time delays the next run.
function nextRunOf({state, next}) {
	if (state === "suspended") return "none until a start";
	if (!next) return false;
	if (next > now()) return h("time", {title: dated(next)}, `in ${duration(next - now())}`);
	return state === "idle" ? "now" : "after this run";
}

// The short form for a list.
// eslint-disable-next-line no-unused-vars -- parts.js is in the same script
function runsOf({job}) {
	return [
		job.result && h("", "last: ", resultOfJob(job)),
		job.next > 0 && h("", "next: ", nextRunOf(job))
	];
}
