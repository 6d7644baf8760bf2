// What the server wrote down: its log, and who did what.
import {useState} from 'preact/hooks';
import {Choice, Field, Listing} from './parts';
import {quote} from './server';

export function Logs() {
  const [find, setFind] = useState('');
  const [level, setLevel] = useState('all');
  const pattern = quote(`%${find.replace(/[\\%_]/g, '\\$&')}%`);
  const log = [level === 'all' ? '' : `level ILIKE ${quote(level)}`, find && `message ILIKE ${pattern}`].filter(Boolean);
  const audit = find ? ` WHERE CONCAT(actor_user_id, ' ', action, ' ', target) ILIKE ${pattern}` : '';
  return (
    <>
      <h1>Logs</h1>
      <div class="bar">
        <Field label="Find" value={find} change={setFind} type="search" />
        <Choice label="Level" value={level} change={setLevel} options={['all', 'error', 'warn', 'info', 'debug']} />
      </div>
      <Listing title="Server" seconds={3}
               sql={`SELECT timestamp, level, target, message FROM system.server_logs${log.length ? ` WHERE ${log.join(' AND ')}` : ''} ORDER BY timestamp DESC LIMIT 200`} />
      <Listing title="Audit" sql={`SELECT timestamp, actor_user_id, action, target, details, ip_address FROM system.audit_log${audit} ORDER BY timestamp DESC LIMIT 200`} />
    </>
  );
}
