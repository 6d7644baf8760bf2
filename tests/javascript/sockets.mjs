// A WebSocket that cannot be made. Prints what the library reports, as JSON.
//   node sockets.mjs URL PASSWORD
import {connect} from '../../sdk/javascript/kalam.js';

const [url, password] = process.argv.slice(2);
const db = connect({url, user: 'root', password});

globalThis.WebSocket = class { constructor() { throw new Error('forbidden'); } };
const error = await new Promise(onError => db.live('SELECT * FROM js.notes', () => {}, {onError}));
console.log(JSON.stringify(error.message));
process.exit();
