// What people change of their own account.
import {useState} from 'preact/hooks';
import {Dialog, Field, Problem, useAction} from './parts';
import {db, quote} from './server';

export function Account({close}: {close: () => void}) {
  const [old, setOld] = useState('');
  const [password, setPassword] = useState('');
  const [run, busy, problem] = useAction(async () => {
    const user = db.user!.id;
    await db.sql(`ALTER USER ${quote(user)} SET PASSWORD ${quote(password)} REPLACE ${quote(old)}`);
    // A new password alone leaves access tokens and sockets alive. This ends all logins, this one too.
    await db.sql(`ALTER USER ${quote(user)} LOGOUT`);
    await db.login(user, password);
    close();
  });
  return (
    <Dialog title="Change your password" close={close} busy={busy}>
      <form onSubmit={run}>
        <Field label="Old password" value={old} change={setOld} type="password" autocomplete="current-password" />
        <Field label="New password" value={password} change={setPassword} type="password" autocomplete="new-password" minLength={8} required />
        <p>Your other devices have to log in again.</p>
        <Problem text={problem} />
        <button disabled={busy}>Change</button> <button type="button" disabled={busy} onClick={close}>Cancel</button>
      </form>
    </Dialog>
  );
}
