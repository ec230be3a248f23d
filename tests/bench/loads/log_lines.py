"""Generates the error lines that the alerts of the log load quote."""
import json
import random

from inventory import COMPONENTS, Labels

ERRORS = [
    'dial tcp {address}:5432: i/o timeout after {number} ms',
    'duplicate key value violates unique constraint "orders_pkey": Key (id)=({number}) already exists',
    'invalid character \'<\' in response "<html><title>502 Bad Gateway</title>" from {address}',
    'GET "/v2/search?q={name}&page={number}" returned 503',
    'cannot open "C:\\exports\\{name}\\{number}.csv": access denied',
    'Zahlung über {number} € für „{name}“ wurde abgelehnt',
    'не удалось найти заказ №{number} клиента «{name}»',
    '注文 {number} の処理に失敗しました（顧客「{name}」）',
]
NAMES = ["Zoë Müller", "José Núñez", "Łukasz Wójcik", "Søren Ødegård", "Иван Петров", "山田太郎",
         "김민준", "Nguyễn Thị Hà", "Ann O'Neil 🚀"]
VERBS = ["handle", "load", "save", "validate", "decode", "invoke", "retry", "commit"]
FRAMES = [
    "\n\tat org.example.{package}.{type}.{verb}({type}.java:{line})",
    "\nexample.org/{package}.(*{type}).{verb}({pointer:#x})\n\t/src/{package}/{verb}.go:{line} +{line:#x}",
    '\n  File "/app/{package}/{verb}.py", line {line}, in {verb}\n    return self.{verb}(request["{package}"])',
]
STACKS = 8  # The number of places at which one service fails.


def stack_trace(service: str, rng: random.Random) -> str:
    """Returns 3 to 10 frames in the style of Java, Go or Python. A service has one language and a few recurring stacks."""
    frame, code = random.Random(service).choice(FRAMES), random.Random(f"{service}/{rng.randrange(STACKS)}")
    return "".join(frame.format(package=code.choice(COMPONENTS), type=code.choice(COMPONENTS).title() + "Service", verb=code.choice(VERBS),
                                line=code.randrange(20, 900), pointer=0xc000000000 + 16 * rng.getrandbits(20))
                   for _ in range(code.randint(3, 10)))


def line(labels: Labels, time: str, rng: random.Random) -> str:
    """Returns a JSON log line, or a logfmt line that is followed by its stack trace. Each service uses one of the two formats."""
    error = rng.choice(ERRORS).format(address=f"10.{rng.randrange(256)}.{rng.randrange(256)}.{rng.randrange(256)}",
                                      number=rng.randrange(100000), name=rng.choice(NAMES))
    fields = {"ts": time, "level": "error", "request_id": labels["request_id"], "trace_id": labels["trace_id"]}
    stack = stack_trace(labels["app"], rng)
    if random.Random(f"{labels['app']}/format").random() < 0.5:
        return json.dumps({**fields, "msg": error, "stack": stack}, ensure_ascii=False, separators=(",", ":"))
    return " ".join(f"{name}={value}" for name, value in fields.items()) + f" msg={json.dumps(error, ensure_ascii=False)}{stack}"
