"""The table of parts (tools/parts.txt), for the tools that are written in Python."""

import subprocess
from functools import cache
from pathlib import Path

READER = Path(__file__).with_name("parts")


@cache
def files() -> dict[str, list[str]]:
    """Returns the words of each source and header of the program."""
    lines = subprocess.check_output([READER], text=True).splitlines()
    return {line.split(":")[0]: line.split(":")[1:-1] for line in lines}


def has(file: str, word: str) -> bool:
    return word in files().get(file, [])


def values(file: str, key: str) -> list[str]:
    """Returns A and B for a file with key=A,B."""
    return [word.split("=")[1] for word in files().get(file, []) if word.startswith(f"{key}=")]


def mistakes() -> list[str]:
    return subprocess.check_output([READER, "--check"], text=True).splitlines()
