// A way to a server that breaks when the test says so.
import net from 'node:net';

/** `takes` gets what a client sends, and says whether it is passed on. */
export async function proxyTo(url, takes = () => true) {
  const connections = new Set();  // functions that end one
  const servers = new Set();
  const proxy = net.createServer(client => {
    const server = net.connect(new URL(url).port, '127.0.0.1');
    const end = () => { client.destroy(); server.destroy(); connections.delete(end); };
    connections.add(end);
    for (const socket of [client, server]) socket.on('error', end).on('close', end);
    client.on('data', data => { if (takes(data)) server.write(data); });
    server.pipe(client);
    servers.add(server);
  }).listen(0, '127.0.0.1');
  await new Promise(done => proxy.once('listening', done));
  return {url: `http://127.0.0.1:${proxy.address().port}`, connections,
          silence: () => servers.forEach(server => server.unpipe())};  // the present connections stay open, and bring nothing
}
