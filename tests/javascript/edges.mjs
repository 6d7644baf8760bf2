// Windows without their key, logins that change, and many queries at once. Prints what it saw as JSON.
//   node edges.mjs URL PASSWORD
import {connect} from '../../sdk/javascript/kalam.js';

const [url, password] = process.argv.slice(2), kept = new Map();
const storage = {getItem: key => kept.get(key), setItem: (key, value) => kept.set(key, value), removeItem: key => kept.delete(key)};
const root = connect({url, user: 'root', password});

/** `until(wanted)` gives the bodies that the query shows, once they satisfy `wanted`. */
function follow(db, text, options) {
  let bodies, look = () => {};
  db.live(text, rows => { bodies = rows.map(row => row.body); look(); }, {...options, onError: error => { throw error; }});
  return wanted => new Promise(done => (look = () => bodies && wanted(bodies) && done(bodies))());
}

await root.sql("INSERT INTO js.notes VALUES (1, 'one', 'a'), (2, 'two', 'a'), (3, 'three', 'a')");
const windows = [{last: 50}, {first: 2}].map(options => follow(root, 'SELECT body FROM js.notes', options));
await Promise.all(windows.map(until => until(bodies => bodies.length)));
await root.sql("DELETE FROM js.notes WHERE id = 2; UPDATE js.notes SET body = 'edited' WHERE id = 1");
const shown = await Promise.all(windows.map(until => until(bodies => bodies.includes('edited') && bodies.includes('three'))));

await root.sql("CREATE TABLE js.events (body TEXT) WITH (TYPE = 'STREAM', TTL_SECONDS = 600); INSERT INTO js.events VALUES ('a'), ('b'), ('c')");
for (const options of [{}, {first: 5}, {last: 5}]) await follow(root, 'SELECT * FROM js.events', options)(bodies => bodies.length === 3);

await connect({url, storage}).login('reader', 'pw-of-the-reader');
const leaving = connect({url, storage}), asked = leaving.sql('SELECT 1').catch(() => {});
await leaving.logout();
await asked;
const afterLogout = await leaving.sql('SELECT 1').catch(error => error.message);

const tab = connect({url, storage});
await tab.login('root', password);
const own = follow(tab, 'SELECT * FROM js.notes');
await own(bodies => bodies.length);
await connect({url, storage}).login('reader', 'pw-of-the-reader');
await tab.token(true);
await own(bodies => !bodies.length);

const status = [], busy = connect({url, user: 'root', password, onStatus: now => status.push(now)});
await Promise.all(Array.from({length: 80}, (_, i) => follow(busy, `SELECT * FROM js.notes WHERE id < ${i}`)(() => true)));
console.log(JSON.stringify({shown, afterLogout, status}));
process.exit();
