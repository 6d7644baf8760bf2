// What the library does without a WebSocket, and with one that cannot be made.
//   node --expose-gc sockets.mjs URL PASSWORD
import {connect} from '../../sdk/javascript/kalam.js';

const [url, password] = process.argv.slice(2), NOTES = 'SELECT * FROM js.notes';
const db = connect({url, user: 'root', password});
const found = {};

delete globalThis.WebSocket;
const streams = [];
globalThis.AbortController = class extends AbortController {
  constructor() {
    super();
    if (new Error().stack.split('\n')[2].includes('kalam.js')) streams.push(new WeakRef(this));
  }
};
const follow = () => new Promise(done => {
  const stop = db.live(NOTES, () => done(stop));
});
const stopFirst = await follow();  // it keeps the connection
for (let i = 0; i < 10; ++i) (await follow())();
await db.sql('SELECT 1');  // the last stream has ended by then
gc();
found.streams = [streams.length, streams.filter(stream => stream.deref()).length];
stopFirst();

globalThis.WebSocket = class { constructor() { throw new Error('forbidden'); } };
found.error = await new Promise(done => db.live(NOTES, () => {}, {onError: error => done(error.message)}));

console.log(JSON.stringify(found));
process.exit();
