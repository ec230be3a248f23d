"""Fuzzes how tocsin-mail turns a message into an event. The input is the message, as Postfix passes it."""

import importlib.machinery
import io
import types

from python_target import DEPLOY, check_event, main

mail = types.ModuleType("tocsin_mail")
mail.__file__ = str(DEPLOY / "tocsin-mail")
importlib.machinery.SourceFileLoader(mail.__name__, mail.__file__).exec_module(mail)

# The patterns are short, so that the fuzzer finds every rule. The key can be any text of the message.
RULES = {"heartbeat": ("subject", "^ping"), "ignore": ("from", "^spam"), "resolve": ("subject", "ok$"), "warning": ("body", "^low"),
         "dedup_key": ("body", r"key:([^;]*)")}
SETTINGS = mail.configparser.ConfigParser(interpolation=None)
SETTINGS["*"] = {"key_file": "unused", **{f"{rule}.{field}": pattern for rule, (field, pattern) in RULES.items()}}
ADDRESS = mail.load_address(SETTINGS["*"])


def test_one_input(data):
    raw = mail.read_message(io.BytesIO(data))
    event = mail.to_event(raw, ADDRESS)
    check_event(event)
    assert event.action != "ignore" or event.note, "a message was dropped without a reason"
    # Few messages make the parser fail, so the fallback also gets every input.
    check_event(mail.unparsed_event(raw, ValueError()))


if __name__ == "__main__":
    main(test_one_input)
