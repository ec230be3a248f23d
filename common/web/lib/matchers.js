/* Converts matchers between their typed form, their URL form and their API form. Parsing follows Alertmanager's
 * rules, as the node does, so a silence mutes exactly the alerts that a filter with the same text shows. */

/** @typedef {{name: string, value: string, isRegex: boolean, isEqual: boolean}} Matcher */

// Matches one matcher. An unclosed quote extends to the end of the text, so that parsing reports the error.
const MATCHER_PATTERN = /(?:[^,"]|"(?:[^"\\]|\\.?)*(?:"|$))+/gs;
const STARTS_AS_MATCHER = /^(?:"(?:[^"\\]|\\.)*"|[^=!~"\s]+)\s*(?:=|!~|!=)/s;
// Matches a matcher, with the spaces around its operator, or a word.
const TOKEN_PATTERN = /(?:"(?:[^"\\]|\\.)*"|[^=!~"\s]+)\s*(?:=~|!~|!=|=)\s*(?:"(?:[^"\\]|\\.?)*(?:"|$)|\S*)|\S+/gs;
const PARTS = /^("(?:[^"\\]|\\.)*"|[^=!~"\s]+)\s*(=~|!~|!=|=)\s*("(?:[^"\\]|\\.)*"|[^"]*)$/s;

/**
 * Splits a list such as `{a="b", c=~"d,e"}` into individual matchers. The braces are optional.
 * @param {string} text
 * @returns {string[]}
 */
export function split(text) {
  const bare = text.trim().replace(/^\{(.*)\}$/s, "$1");
  return (bare.match(MATCHER_PATTERN) || []).map(one => one.trim()).filter(one => one !== "");
}

/**
 * Separates a search such as `nas1 site=fra1, disk` into matchers and other words. A comma or a space ends an unquoted value.
 * @param {string} text
 * @returns {{matchers: string[], words: string[]}}
 */
export function separate(text) {
  const tokens = split(text).flatMap(part => part.match(TOKEN_PATTERN) || []);
  /** @type {(token: string) => boolean} */
  const isMatcher = token => STARTS_AS_MATCHER.test(token);
  return { matchers: tokens.filter(isMatcher), words: tokens.filter(one => !isMatcher(one)).flatMap(one => one.split(/["\s]+/)).filter(word => word) };
}

/**
 * Removes the quotes and decodes only \n, \" and \\, so a regular expression such as "db\d+" keeps its backslash.
 * @param {string} text
 * @returns {string}
 */
function unquote(text) {
  if (!text.startsWith('"')) return text;
  return text.slice(1, -1).replace(/\\([n"\\])/g, (_, c) => c === "n" ? "\n" : c);
}

/**
 * @param {string} text
 * @returns {string}
 */
function quote(text) {
  return `"${text.replace(/[\\"]/g, "\\$&").replace(/\n/g, "\\n")}"`;
}

/**
 * @param {string} one
 * @returns {Matcher}
 */
export function parse(one) {
  const found = PARTS.exec(one.trim());
  if (!found) throw new Error(`Invalid matcher: ${one}. Use a format such as alertname="DiskFull" or instance=~"db.*".`);
  const [, name = "", operator = "", value = ""] = found;
  return { name: unquote(name), value: unquote(value), isRegex: operator.endsWith("~"), isEqual: !operator.startsWith("!") };
}

/**
 * @param {Matcher} m
 * @returns {string}
 */
export function write(m) {
  const operator = { true: { true: "=~", false: "=" }, false: { true: "!~", false: "!=" } }[`${m.isEqual !== false}`][`${m.isRegex}`];
  return (/^[a-zA-Z_][a-zA-Z0-9_]*$/.test(m.name) ? m.name : quote(m.name)) + operator + quote(m.value);
}

/**
 * Returns the matchers that select an alert with these labels.
 * @param {Record<string, string>} labels
 * @returns {string[]}
 */
export function of(labels) {
  return Object.entries(labels).map(([name, value]) => write({ name, value, isRegex: false, isEqual: true }));
}

/**
 * Percent-encodes text for a URL. Lone surrogates are replaced, because JSON can contain them but a URL cannot.
 * @param {string} text
 * @returns {string}
 */
export function encode(text) {
  try {
    return encodeURIComponent(text);
  } catch {
    return encodeURIComponent(new TextDecoder().decode(new TextEncoder().encode(text)));
  }
}

/**
 * Returns the `filter` query parameter for a list of matchers.
 * @param {string[]} matchers
 * @returns {string}
 */
export function filter(matchers) {
  return `filter=${encode(`{${matchers.join(", ")}}`)}`;
}
