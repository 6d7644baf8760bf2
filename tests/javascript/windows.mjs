// Windows in another namespace, over a view and over events that share a key. Prints what it saw as JSON.
//   node windows.mjs URL
import {connect} from '../../sdk/javascript/kalam.js';

const db = connect({url: process.argv[2], user: 'reader', password: 'pw-of-the-reader'});
/** The titles of the first rows that are shown, or of those after `change`. */
const titles = (text, options, change) => new Promise((resolve, onError) => {
  const stop = db.live(text, rows => {
    if (change) return void (db.sql(change), change = undefined);
    stop();
    resolve(rows.map(row => row.title));
  }, {...options, onError});
});
await db.sql("INSERT INTO js.tasks VALUES (1, 'a', $1)", [-Infinity]);
await db.sql("INSERT INTO js.ticks VALUES ('k', 'old'); INSERT INTO js.ticks VALUES ('k', 'new')");
const seen = {
  elsewhere: await titles('SELECT * FROM tasks', {namespace: 'js', last: 5}),
  view: await titles('SELECT * FROM js.titles', {first: 5}, "UPDATE js.tasks SET title = 'b' WHERE id = 1"),
  keyless: await titles('SELECT * FROM js.bare', {first: 5, orderBy: 'title'}).catch(error => error.code),
  events: await titles('SELECT * FROM js.ticks', {last: 2}),
  weight: (await db.sql('SELECT weight::text AS weight FROM js.tasks'))[0].weight,
};
let requests = 0;
const plain = fetch;
globalThis.fetch = (...args) => (++requests, plain(...args));
const stop = db.live('SELECT * FROM js.ticks', () => {}, {last: 2});
for (let i = 0; i < 30; ++i) await db.sql('SELECT 1');
stop();
console.log(JSON.stringify({...seen, settles: requests < 35}));
process.exit();
