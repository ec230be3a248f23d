"""Sends the queued events to the edges, in order for each alert."""

import logging
import time
from typing import NoReturn

from .edges import Rejected
from .settings import Failure, read_key
from .trap_config import TrapConfig
from .trap_queue import TrapQueue

RETRY_S = 1
log = logging.getLogger(__name__)


def send_events(config: TrapConfig, queue: TrapQueue) -> str:
    """Returns the first error. A sender's rejected triggers delay neither other senders nor the resolves that would make room for them."""
    errors: dict[tuple[str, str], str] = {}  # by key file and action
    delayed_alerts = set()
    for item_id, (event, oids) in queue.waiting().items():
        if event.action == "heartbeat" or event.dedup_key in delayed_alerts:
            continue
        key_file = config.key_file_for(oids)
        lane = (key_file, event.action)
        if lane not in errors:
            key = ""
            try:
                key = read_key(key_file)
                config.edges.post_event(key, event)
                queue.remove(item_id)
                continue
            except Failure as error:
                are_edges_down = key and not isinstance(error, Rejected)
                if are_edges_down:
                    return str(error)
                errors[lane] = f"{key_file}: {error}"
        delayed_alerts.add(event.dedup_key)
    return next(iter(errors.values()), "")


def send_waiting(config: TrapConfig, queue: TrapQueue) -> str:
    """Returns the first error. A heartbeat is sent only if all earlier traps were delivered, and the disk and all key files work."""
    heartbeats = [item_id for item_id, item in queue.waiting().items() if item.event.action == "heartbeat"]
    if problem := send_events(config, queue):
        return problem
    for item_id in heartbeats:
        try:
            if not queue.disk_error:
                config.check_keys()
                config.edges.post_heartbeat(read_key(config.key_file), "traps")
        except Failure as error:
            return f"cannot send the heartbeat: {error}"
        queue.remove(item_id)
    return ""


def deliver_forever(config: TrapConfig, queue: TrapQueue) -> NoReturn:
    previous_error = ""
    while True:
        queue.has_news.clear()
        error = send_waiting(config, queue)
        if error != previous_error:
            log.warning("%s", f"delivery failed and will be retried: {error}" if error else "delivery works again")
        previous_error = error
        if error:
            time.sleep(RETRY_S)
        else:
            queue.has_news.wait()
