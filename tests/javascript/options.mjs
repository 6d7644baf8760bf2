// A login that is kept in a storage, objects as parameters, descending order, the state of the connection. Prints what it saw as JSON.
//   node options.mjs URL
import {connect} from '../../sdk/javascript/kalam.js';

const url = process.argv[2], kept = new Map(), status = [];
const storage = {getItem: key => kept.get(key), setItem: (key, value) => kept.set(key, value), removeItem: key => kept.delete(key)};
await connect({url, storage}).login('reader', 'pw-of-the-reader');
const db = connect({url, storage, namespace: 'js', onStatus: now => status.push(now)});
for (const id of [1, 2, 3]) await db.sql('INSERT INTO js.docs VALUES ($1, $2)', [id, {id}]);
const rows = await new Promise(show => db.live('SELECT * FROM docs', show, {orderBy: 'id DESC', first: 2}));
const user = db.user.id;
status.push(await new Promise(onStatus => connect({url: 'http://127.0.0.1:2', token: 'any', onStatus}).live('SELECT * FROM js.docs', () => {})));
await db.logout();
const after = await connect({url, storage}).sql('SELECT 1').catch(error => error.message);
console.log(JSON.stringify({user, newest: rows.map(row => row.doc), status, after}));
process.exit();
