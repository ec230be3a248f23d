/* The theme sends the query to Lunr in a worker. Lunr removes the punctuation around a word from its index but not from a query, and treats
 * a colon, a leading dash or a plus sign as an operator, so a question, a flag, a path or a quoted error message would find nothing.
 * Material 8 and 9 have no common hook for the query. */
const sendToWorker = Worker.prototype.postMessage;

/** @param {string} query */
function toLunrQuery(query) {
  const words = query.split(/[\s?!,:]+/).map((word) => word.replace(/^\W+|\W+$/g, ""));

  // Material 9 searches for every word as a prefix, so "a" would find "authentication". An edit distance of 0 turns that off. The last
  // word remains a prefix, because the reader may still be typing it.
  return words.filter(Boolean).join("~0 ");
}

Object.assign(Worker.prototype, {
  /** @this {Worker} @param {{data?: unknown}} message */
  postMessage(message) {
    const { data } = message;
    sendToWorker.call(this, typeof data === "string" ? { ...message, data: toLunrQuery(data) } : message);
  },
});
