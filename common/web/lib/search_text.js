// Searches names in the browser. global/core/views/organization/people_api.c ignores the same differences.

/** Letters that Unicode does not decompose into a base letter and an accent. */
const PLAIN = new Map([["ł", "l"], ["ø", "o"], ["đ", "d"], ["ı", "i"], ["ß", "ss"], ["æ", "ae"], ["œ", "oe"]]);

/** @param {string} text */
function searchForm(text) {
  return Array.from(text.toLowerCase().normalize("NFD").replace(/[\u0300-\u036f]/g, ""), c => PLAIN.get(c) || c).join("");
}

/**
 * Returns whether the text contains every word, ignoring case and accents.
 * @param {string} text
 * @param {string} words
 */
export function matchesSearch(text, words) {
  const plain = searchForm(text);
  return searchForm(words).split(/\s+/).every(word => plain.includes(word));
}
