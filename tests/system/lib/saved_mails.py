"""Messages as devices send them, and the example files."""

import base64
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
PROGRAM = ROOT / "deploy/tocsin-mail"
EXAMPLES = ROOT / "deploy/examples/mail"
TRAPTOEMAIL = Path(__file__).with_name("traptoemail")
DOMAIN = "alerts.fra1.example.org"


def mail(subject, body="Details", *headers, encoding="utf-8"):
    return "\n".join(["From: device@example.org", f"Subject: {subject}", *headers, "", body, ""]).encode(encoding)


def nested(depth):
    return "".join(f"--{level}\nContent-Type: multipart/mixed; boundary={level + 1}\n\n" for level in range(depth))


MULTIPART = "Content-Type: multipart/mixed; boundary=0"
# The expected summary, with the message and the start of its description.
FORMATS = {
    "Plain {{ .Status }}": (mail("Plain {{ .Status }}", "Fan 2 <b>failed</b> $(id)"), "Fan 2 <b>failed</b> $(id)"),
    "HTML": (mail("HTML", "<style>p {}</style><table><tr><td>Disk</td><td>4 &amp;\n5</td><tr><td>down</table>", "Content-Type: text/html"),
             "Disk 4 & 5\ndown"),
    "Multipart": (mail("Multipart",
                       "--0\nContent-Disposition: attachment\n\nlog\n--0\n\n \n--0\nContent-Type: text/html\n\n<p>Job 7\n--0--",
                       MULTIPART), "Job 7"),
    "Température": (mail("=?utf-8?b?VGVtcMOpcmF0dXJl?=", base64.b64encode("41 °C".encode()).decode(), "Content-Transfer-Encoding: base64"),
                    "41 °C"),
    "Lüfter": (mail("Lüfter", "Gerät defekt", "Content-Type: text/plain; charset=iso-8859-1", encoding="latin-1"), "Gerät defekt"),
    "Störung": (mail("Störung", "Überlast", "Content-Type: text/plain; charset=nonsense", encoding="latin-1"), "Überlast"),
    "No boundary": (mail("No boundary", "RAID degraded", MULTIPART), "RAID degraded"),
    "Too deep": (mail("Too deep", "Tape jam\n" + nested(1200), MULTIPART), "Tape jam"),
    "Battery low": (b"Battery low\n", "Battery low"),
    "Generated": (mail("Generated", "Backup failed", "Auto-Submitted: auto-generated"), "Backup failed"),
}
