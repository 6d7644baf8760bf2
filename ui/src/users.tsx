// Accounts: who may come in, and as what.
import {useState} from 'preact/hooks';
import {Act, Choice, Field, Grid, Problem, useAction, useRows} from './parts';
import {db, quote, visible, type Row} from './server';

const roles = ['user', 'service', 'dba'];

export function Users() {
  const [users, problem, again] = useRows(
    'SELECT user_id, role, email, created_at, last_login_at, locked_until FROM system.users WHERE deleted_at IS NULL ORDER BY user_id', 5);
  const [id, setId] = useState('');
  const [password, setPassword] = useState('');
  const [role, setRole] = useState('user');
  const [make, busy, makeProblem] = useAction(async () => {
    await db.sql(`CREATE USER ${quote(id)} WITH PASSWORD ${quote(password)} ROLE ${role}`);
    setId('');
    setPassword('');
    again();
  });
  const actions = ({user_id: user, role: now}: Row) => user === 'root' || user === db.user?.id ? null : (
    <>
      {roles.filter(each => each !== now).map(each => (
        <Act key={each} label={`Make ${each}`} ask={`Give ${user} the role ${each}?`} done={again} action={() => db.sql(`ALTER USER ${quote(user)} SET ROLE ${each}`)} />
      ))}
      <Act label="Log out" action={() => db.sql(`ALTER USER ${quote(user)} LOGOUT`)} />
      <Act label="Delete" done={again} ask={`Delete the account ${user}? Its rows stay until somebody runs DROP USER … CASCADE.`}
           action={() => db.sql(`DROP USER ${quote(user)}`)} />
    </>
  );
  return (
    <section>
      <h1>Users</h1>
      <form class="bar" onSubmit={make}>
        <Field label="Name" value={id} change={setId} autocomplete="off" required />
        <Field label="Password" value={password} change={setPassword} type="password" autocomplete="new-password" required />
        <Choice label="Role" value={role} change={setRole} options={roles} />
        <button disabled={busy}>Create</button>
      </form>
      <Problem text={makeProblem || problem} />
      {users && <Grid caption="Accounts" columns={visible(users.columns)} rows={users} actions={actions} />}
    </section>
  );
}
