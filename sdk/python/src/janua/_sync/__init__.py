"""The asynchronous client. `tools/generate.py` creates the synchronous one from this directory."""
