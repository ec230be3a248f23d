"""A script for Chromium that sets window.shownAt to the time of the first frame with a table row or an alert."""

# A message that is posted in an animation frame callback is handled after that frame has been rendered.
OBSERVER = """new MutationObserver((_, observer) => {
  if (!document.querySelector("main tbody tr, #alerts li")) return;
  observer.disconnect();
  requestAnimationFrame(() => {
    const channel = new MessageChannel();
    channel.port1.onmessage = () => { window.shownAt = performance.now(); };
    channel.port2.postMessage(0);
  });
}).observe(document, { childList: true, subtree: true });"""
