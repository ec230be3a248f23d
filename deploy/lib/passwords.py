"""Hashes passwords for the demo and the tests. It calls libcrypt directly, because Python 3.13 has no crypt module."""
import ctypes

# PyDLL holds the interpreter lock during each call, because both functions return a static buffer.
_libcrypt = ctypes.PyDLL("libcrypt.so.1")
_libcrypt.crypt.restype = _libcrypt.crypt_gensalt.restype = ctypes.c_char_p


def bcrypt(password: str, cost: int = 4) -> str:
    """Returns a bcrypt hash with a random salt. The default cost is the lowest, so don't use it for real passwords."""
    salt = _libcrypt.crypt_gensalt(b"$2b$", ctypes.c_ulong(cost), None, 0)
    return _libcrypt.crypt(password.encode(), salt).decode()
