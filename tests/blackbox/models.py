"""OpenAI's API on this machine: embeddings of a real model, and chat answers that a test chooses."""
import functools
import http.server
import json
import os
import struct
import threading

import pypi

KEY = "key-of-the-models"


class WordLlama:
    """The model in WordLlama's package: the vector of a text is the mean of the vectors of its tokens."""

    def __init__(self):
        # Only its two files of data are read, so the wheel for any Python will do. There is none for a later one than 3.13.
        package = os.path.join(pypi.install("wordllama", "--python-version=3.13", "--no-compile", "wordllama==0.4.0.post1"), "wordllama")
        import tokenizers
        self.tokenizer = tokenizers.Tokenizer.from_file(os.path.join(package, "tokenizers", "l2_supercat_tokenizer_config.json")).compile()
        with open(os.path.join(package, "weights", "l2_supercat_256.safetensors"), "rb") as f:
            weights = json.loads(f.read(struct.unpack("<Q", f.read(8))[0]))["embedding.weight"]
            assert (weights["dtype"], weights["shape"][1], weights["data_offsets"][0]) == ("F16", 256, 0), weights
            self.weights = f.read()

    def embed(self, text):
        vectors = [struct.unpack_from("<256e", self.weights, 512 * token) for token in self.tokenizer.encode(text, add_special_tokens=False).ids]
        return [sum(values) / len(vectors) for values in zip(*vectors)]


@functools.cache
def model():
    return WordLlama()


class Models(http.server.ThreadingHTTPServer):
    """`chat(messages)` gives the text of an answer, or None for a failure, or the status of a refusal. Use as a context manager."""

    def __init__(self, chat=None):
        super().__init__(("127.0.0.1", 0), Handler)
        self.chat = chat
        self.url = "http://127.0.0.1:%d/v1" % self.server_port
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        asked = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.headers["Authorization"] != "Bearer " + KEY:
            status, body = 401, {"error": {"message": "Incorrect API key: %s" % self.headers["Authorization"]}}
        elif self.path == "/v1/embeddings" and asked["model"] == "wordllama":
            status, body = 200, {"object": "list", "data": [{"object": "embedding", "index": 0, "embedding": model().embed(asked["input"])}]}
        elif self.path == "/v1/chat/completions":
            text = self.server.chat(asked["messages"])
            status, body = 500 if text is None else text if isinstance(text, int) else 200, {"choices": [{"message": {"role": "assistant", "content": text}}]}
        else:
            status, body = 404, {"error": {"message": "no such model"}}
        data = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def log_message(self, *_):
        pass
