"""A port that is far away: what passes it arrives later, in both directions. Not every kernel has netem."""
import asyncio
import contextlib
import socket
import subprocess
import sys


class Distance:
    """`with Distance(host, port, target, 20)`: `port` leads to `target`, with a round trip of 20 ms. `under`: as for a Server."""

    def __init__(self, host, port, target, millis, under=()):
        self.port = port
        self.command = [*under, sys.executable, __file__, host, str(port), str(target), str(millis)]
        self.process = None

    def __enter__(self):
        self.process = subprocess.Popen(self.command, stdout=subprocess.PIPE)
        with self.process.stdout as out:
            assert out.readline(), "the port is not opened"
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()


async def carry(reader, writer, seconds):
    loop, on_the_way = asyncio.get_running_loop(), asyncio.Queue(64)

    async def take():
        with contextlib.suppress(OSError):
            while data := await reader.read(1 << 16):
                await on_the_way.put((loop.time() + seconds, data))
        await on_the_way.put((loop.time() + seconds, b""))
    taking = asyncio.create_task(take())
    with contextlib.suppress(OSError), contextlib.closing(writer):
        while True:
            due, data = await on_the_way.get()
            await asyncio.sleep(due - loop.time())
            if not data:
                break
            writer.write(data)
            await writer.drain()
    taking.cancel()


async def serve(host, port, target, millis):
    async def connect(near_reader, near_writer):
        try:
            far_reader, far_writer = await asyncio.open_connection(host, target, family=socket.AF_INET)
        except OSError:
            return near_writer.close()
        await asyncio.gather(carry(near_reader, far_writer, millis / 2000), carry(far_reader, near_writer, millis / 2000))
    server = await asyncio.start_server(connect, host, port)
    print("ready", flush=True)
    await server.serve_forever()


if __name__ == "__main__":
    asyncio.run(serve(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), float(sys.argv[4])))
