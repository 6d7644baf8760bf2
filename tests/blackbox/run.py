#!/usr/bin/env python3
"""Runs the black-box tests, or those that are named: run.py test_live."""
import os
import sys

from runner import run

if __name__ == "__main__":
    sys.exit(run(os.path.dirname(os.path.abspath(__file__)), sys.argv[1:], lanes=2))
