// Describes elements, and changes the document to match a description. Text only ever becomes a
// text node, so no name, label or log line can become markup.

const $ = selector => document.querySelector(selector);

// h("a.task.ok", {href}, child, ...). Children may be lists; false, null and undefined are skipped.
// An element with the attribute `mount` owns its children: mount(element, signal) runs once for
// each `key`, and the signal aborts when the element has left the document.
function h(name, ...children) {
	const [tag, ...classes] = name.split(".");
	const attributes =
		children[0]?.constructor === Object && !children[0].tag ? children.shift() : {};
	if (classes.length) attributes.class = classes.join(" ");
	return {tag: tag || "div", attributes, children};
}

// Control characters are invisible, or reverse the text around them.
const CONTROLS = /[\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]/g;
const disarmed = text =>
	`${text}`.replace(CONTROLS, c => `\\u${c.charCodeAt().toString(16).padStart(4, 0)}`);

const mounted = new Map();

function patch(parent, children) {
	let node = parent.firstChild;
	for (const child of children.flat(9)) {
		if (!child && child !== 0) continue;
		if (!node || node.localName !== child.tag || node.given?.key !== child.attributes?.key) {
			const space = child.tag === "svg" ? "http://www.w3.org/2000/svg" : parent.namespaceURI;
			const fresh = child.tag ? document.createElementNS(space, child.tag) : new Text();
			node ? node.replaceWith(fresh) : parent.append(fresh);
			node = fresh;
		}
		if (child.tag) patchElement(node, child);
		else if (node.data !== disarmed(child)) node.data = disarmed(child);
		node = node.nextSibling;
	}
	while (node?.parentNode) parent.lastChild.remove();
}

function patchElement(element, {attributes, children}) {
	const old = element.given ?? {};
	element.given = attributes;
	for (const name in {...old, ...attributes}) {
		const value = attributes[name];
		if (value === old[name]) continue;
		if (/^(on|style|value|key|mount)/.test(name)) element[name] = value ?? "";
		else if (value !== false && value !== undefined) element.setAttribute(name, value);
		else element.removeAttribute(name);
	}
	if (!attributes.mount) patch(element, children);
	else if (!mounted.has(element)) {
		mounted.set(element, new AbortController());
		attributes.mount(element, mounted.get(element).signal);
	}
}

function unmountRemoved() {
	for (const [element, controller] of mounted) {
		if (element.isConnected) continue;
		controller.abort();
		mounted.delete(element);
	}
}

function toast(text) {
	$("#toast").textContent = text;
	clearTimeout(toast.timer);
	toast.timer = setTimeout(() => ($("#toast").textContent = ""), 6000);
}
