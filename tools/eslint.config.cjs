// For tools/lint. The page's scripts run in a browser. The tests' scripts run in Node.js, and hand
// functions to a browser.
const js = require("@eslint/js");
const globals = require("globals");

module.exports = [
	js.configs.recommended,
	{ languageOptions: { globals: globals.browser }, rules: { eqeqeq: ["error", "smart"] } },
	{ ignores: ["applets/**"], languageOptions: { globals: globals.node } },
];
