// Where rows lie: tables and their size, storages, backups.
import {useState} from 'preact/hooks';
import {Act, Field, Listing, Problem, useAction} from './parts';
import {db, name, quote, type Row} from './server';

function Backup() {
  const [directory, setDirectory] = useState('');
  const [message, setMessage] = useState('');
  const [run, busy, problem] = useAction(async () => {
    setMessage(`${(await db.sql(`BACKUP DATABASE TO ${quote(directory)}`)).message} It has succeeded only when Activity shows its job as completed.`);
  });
  return (
    <section>
      <h2>Backup</h2>
      <form class="bar" onSubmit={run}>
        <Field label="Directory on the server" value={directory} change={setDirectory} placeholder="/backups/kalamdb" required />
        <button disabled={busy}>Back up</button>
      </form>
      <Problem text={problem} />
      {message && <p role="status">{message}</p>}
    </section>
  );
}

export function Storage() {
  const flush = ({namespace_id: schema, table_name: table, table_type: kind}: Row) => /^(user|shared)$/i.test(kind) && (
    <Act label="Flush" action={() => db.sql(`STORAGE FLUSH TABLE ${name(schema, table)}`)} />
  );
  const check = ({storage_id: id}: Row) => (
    <Act label="Check" action={async () => {
      const [{status, error}] = await db.sql(`STORAGE CHECK ${name(id)}`);
      if (status !== 'healthy') throw new Error(error ?? status);
    }} />
  );
  return (
    <>
      <h1>Storage</h1>
      <Listing title="Tables" seconds={15} actions={flush} identity={['namespace_id', 'table_name']}
               sql="SELECT namespace_id, table_name, table_type, logical_rows, deleted_rows, stored_bytes, storage_id FROM system.tables ORDER BY namespace_id, table_name" />
      <Listing title="Storages" seconds={15} sql="SELECT storage_id, storage_type, base_directory, description FROM system.storages ORDER BY storage_id" actions={check} />
      <Backup />
    </>
  );
}
