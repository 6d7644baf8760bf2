// A connection breaks, and the server counts its subscription until the next connection has been refused one.
// Prints the rows that the query shows afterwards.
//   node half_open.mjs URL PASSWORD
import net from 'node:net';
import {connect} from '../../sdk/javascript/kalam.js';

const [url, password] = process.argv.slice(2), pairs = [];
const proxy = net.createServer(client => {
  const server = net.connect(new URL(url).port, '127.0.0.1');
  pairs.push({client, server});
  for (const socket of [client, server]) socket.on('error', () => {});
  client.on('data', bytes => server.write(bytes));
  server.on('data', bytes => {
    client.write(bytes);
    if (bytes.includes('SUBSCRIPTION_LIMIT_EXCEEDED')) pairs.forEach(pair => pair.client.destroyed && pair.server.destroy());
  });
});
await new Promise(listens => proxy.listen(0, '127.0.0.1', listens));

const writer = connect({url, user: 'root', password});
const reader = connect({url: `http://127.0.0.1:${proxy.address().port}`, token: await writer.token()});
let cut = false;
reader.live('SELECT id FROM js.notes', rows => {
  if (rows.length) {
    console.log(JSON.stringify(rows));
    process.exit();
  }
  if (cut) return;
  cut = true;
  pairs.forEach(pair => pair.client.destroy());
  writer.sql('INSERT INTO js.notes VALUES (1)');
}, {onError: error => { throw error; }});
