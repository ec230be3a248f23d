/* The theme sends the query to Lunr in a worker. Lunr treats a question mark as part of a word, and a colon or a leading dash as an
 * operator, so a question, a flag or a pasted error message would find nothing. Material 8 and 9 have no common hook for the query. */
const sendToWorker = Worker.prototype.postMessage;

Object.assign(Worker.prototype, {
  /** @this {Worker} @param {{data?: unknown}} message */
  postMessage(message) {
    const { data } = message;
    sendToWorker.call(this, typeof data === "string" ? { ...message, data: data.replace(/[?!,:]|(^|\s)-+/g, " ").trim() } : message);
  },
});
