"""Makes a screenshot small: at most 256 colours, which is what flat areas and the edges of letters have, as near as eyes can tell."""
from __future__ import annotations

import collections
import struct
import zlib
from collections.abc import Iterator

HEAD = b"\x89PNG\r\n\x1a\n"


def chunks(png: bytes) -> Iterator[tuple[bytes, bytes]]:
    at = len(HEAD)
    while at < len(png):
        (length,) = struct.unpack(">I", png[at:at + 4])
        yield png[at + 4:at + 8], png[at + 8:at + 8 + length]
        at += length + 12


def chunk(kind: bytes, data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))


def nearest(left: int, up: int, corner: int) -> int:
    """PNG's Paeth predictor."""
    guess = left + up - corner
    return min((left, up, corner), key=lambda v: abs(guess - v))


def rows(data: bytes, width: int, size: int) -> Iterator[bytes]:
    """The pixels of each line without PNG's filters."""
    before, length = bytearray(width * size), width * size
    for at in range(0, len(data), length + 1):
        how, line = data[at], bytearray(data[at + 1:at + 1 + length])
        for n in range(length) if how else ():
            left, up = (line[n - size] if n >= size else 0), before[n]
            guess = (0, left, up, (left + up) // 2, nearest(left, up, before[n - size] if n >= size else 0) if how == 4 else 0)[how]
            line[n] = (line[n] + guess) & 255
        yield bytes(line)
        before = line


def shrink(png: bytes) -> bytes:
    """Takes what Chromium writes: 8 bits for each of 3 or 4 channels, not interlaced."""
    parts = list(chunks(png))
    width, height, depth, kind = struct.unpack(">IIBB", parts[0][1][:10])
    if depth != 8 or kind not in (2, 6):
        raise ValueError("not a screenshot of Chromium")
    size = 3 if kind == 2 else 4
    data = zlib.decompress(b"".join(body for name, body in parts if name == b"IDAT"))
    lines = [[line[n:n + 3] for n in range(0, len(line), size)] for line in rows(data, width, size)]
    counts = collections.Counter(pixel for line in lines for pixel in line)
    palette = [colour for colour, _ in counts.most_common(256)]
    places = {colour: n for n, colour in enumerate(palette)}
    for colour in counts:
        if colour not in places:
            places[colour] = min(range(len(palette)), key=lambda n: sum((a - b) ** 2 for a, b in zip(palette[n], colour, strict=True)))
    packed = zlib.compress(b"".join(b"\0" + bytes(places[pixel] for pixel in line) for line in lines), 9)
    return (HEAD + chunk(b"IHDR", struct.pack(">IIBBBBB", width, height, 8, 3, 0, 0, 0)) + chunk(b"PLTE", b"".join(palette))
            + chunk(b"IDAT", packed) + chunk(b"IEND", b""))
