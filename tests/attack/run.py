#!/usr/bin/env python3
"""Runs the attacks, or those that are named: run.py test_statements. ATTACK_SECONDS: how long each lasts (1; in the long form 2)."""
import os
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "blackbox"))

from runner import run  # noqa: E402

if __name__ == "__main__":
    sys.exit(run(HERE, sys.argv[1:]))
