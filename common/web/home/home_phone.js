/* Explains how to let pages through Do Not Disturb, and offers a contact card with the numbers that pages come from. */
import { element } from "../lib/page.js";
import { button, dialog } from "../lib/ui.js";

const STEPS = {
  iPhone: ["Open the contact and select Edit.", "Select Ringtone and turn on Emergency Bypass. Do the same for Text Tone."],
  Android: ["Open the contact and select the star to make it a favorite.",
    "In Settings, open Do Not Disturb and then People. Allow calls and messages from starred contacts.",
    "Keep the ringer on, because starred contacts do not override silent mode."],
};

/** @param {string[]} numbers */
function downloadCard(numbers) {
  const lines = ["BEGIN:VCARD", "VERSION:3.0", "N:;tocsin on-call;;;", "FN:tocsin on-call", ...numbers.map(number => `TEL;TYPE=WORK:${number}`), "END:VCARD", ""];
  const url = URL.createObjectURL(new Blob([lines.join("\r\n")], { type: "text/vcard" }));
  element("a", { href: url, download: "tocsin.vcf" }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60000);
}

/** @param {string[]} numbers The numbers that call or text the user, if they are known. */
export function openPhoneSetup(numbers) {
  const card = numbers.length ? [element("p", {}, `Calls and text messages come from ${numbers.join(" and ")}. Download the contact card on your phone, and open it to save the contact.`),
    button("Download contact", () => downloadCard(numbers), { shape: "download", attributes: { id: "contact-card", class: "first" } })]
    : [element("p", {}, "If you are paged by call or text message, send yourself a test and save the sender as a contact.")];
  dialog("Let pages through Do Not Disturb", [element("div", { class: "phone-steps" }, ...card,
    ...Object.entries(STEPS).flatMap(([phone, steps]) => [element("h2", {}, phone), element("ol", {}, ...steps.map(step => element("li", {}, step)))]),
    element("h2", {}, "Push notifications"), element("p", {}, "Add the app to the apps that Do Not Disturb or your Focus allows."),
    element("h2", {}, "Check the result"), element("p", {}, "Turn on Do Not Disturb, lock the phone, and send a test from another device."))]);
}
