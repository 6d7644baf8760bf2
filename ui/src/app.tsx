// The frame of the page: who is here, where one can go, and the view that is open.
import type {ComponentType} from 'preact';
import {useEffect, useLayoutEffect, useState} from 'preact/hooks';
import {LocationProvider, useLocation} from 'preact-iso/router';
import {Account} from './account';
import {Activity} from './activity';
import {Cluster} from './cluster';
import {comeBack} from './elsewhere';
import {Login, Setup} from './entrance';
import {lazy} from './lazy';
import {Logs} from './logs';
import {db, isAdmin, login, messageOf, needsSetup} from './server';
import {Storage} from './storage';
import {Tables} from './tables';
import {Topics} from './topics';
import {Users} from './users';

const Overview = lazy(() => import('./overview').then(module => module.Overview));
const Sql = lazy(() => import('./sql').then(module => module.Sql));

interface View {
  path: string;
  title: string;
  view: ComponentType;
  admins?: boolean;
}

const views: View[] = [
  {path: '/ui/tables', title: 'Tables', view: Tables},
  {path: '/ui/sql', title: 'SQL', view: Sql},
  {path: '/ui/overview', title: 'Overview', view: Overview, admins: true},
  {path: '/ui/activity', title: 'Activity', view: Activity, admins: true},
  {path: '/ui/users', title: 'Users', view: Users, admins: true},
  {path: '/ui/topics', title: 'Topics', view: Topics, admins: true},
  {path: '/ui/storage', title: 'Storage', view: Storage, admins: true},
  {path: '/ui/cluster', title: 'Cluster', view: Cluster, admins: true},
  {path: '/ui/logs', title: 'Logs', view: Logs, admins: true}
];

const RETRY_MILLIS = 3000;

export function App() {
  const [state, setState] = useState<'asking' | 'setup' | 'login' | 'inside'>('asking');
  const [refusal, setRefusal] = useState('');
  const [user, setUser] = useState<string>();
  useEffect(() => {
    const enter = async () => {
      if (await needsSetup()) return setState('setup');
      if (await comeBack().catch(error => (setRefusal(error.message), false))) login.note(true);
      if (!login.mayBe()) return setState('login');
      await db.token();
      setState('inside');
    };
    // The server cannot tell, as without a leader, and the login may still hold. db.onUser lets the user in.
    const askAgain = (error: {status?: number}) => {
      if (error.status === 401) return setRefusal('');
      setRefusal(messageOf(error));
      setTimeout(() => { if (login.mayBe() && !db.user) db.token().catch(askAgain); }, RETRY_MILLIS);
    };
    enter().catch(error => {
      if (error.status !== 401) askAgain(error);
      setState('login');
    });
    // The tabs of a browser share one login.
    addEventListener('storage', () => { if (db.user && !login.mayBe()) db.logout().catch(() => {}); });
    return db.onUser(now => {
      setUser(now?.id);
      if (now) setRefusal('');
      setState(now ? 'inside' : 'login');
    });
  }, []);
  if (state === 'asking') return <main class="entrance"><h1>KalamDB</h1></main>;  // as index.html has it
  if (state === 'setup') return <Setup done={() => setState('login')} />;
  if (state === 'login') return <Login done={() => setState('inside')} refusal={refusal} />;
  const leave = () => {
    login.note(false);
    db.logout().catch(error => setRefusal(messageOf(error)));
  };
  // Another tab may log in as somebody else. An open dialog would then write to that user's row of the same key.
  return <LocationProvider scope="/ui/"><Frame key={user} leave={leave} /></LocationProvider>;
}

function Frame({leave}: {leave: () => void}) {
  const {path, route} = useLocation();
  const open = views.filter(({admins}) => !admins || isAdmin());
  const current = open.find(view => `${path}/`.startsWith(`${view.path}/`));
  const [account, setAccount] = useState(false);
  useEffect(() => { document.title = current ? `${current.title} · KalamDB` : 'KalamDB'; }, [current]);
  useLayoutEffect(() => { if (!current) route('/ui/tables', true); }, [path, current]);
  return (
    <>
      <a class="skip" href="#content">Skip to the content</a>
      <header>
        <strong>KalamDB</strong>
        <nav aria-label="Views">
          {open.map(view => (
            <a key={view.path} href={view.path} aria-current={view === current ? 'page' : undefined}>{view.title}</a>
          ))}
        </nav>
        <span class="who">{db.user?.id} <small>{db.user?.role}</small></span>
        <button type="button" onClick={() => setAccount(true)}>Password</button>
        <button type="button" onClick={leave}>Log out</button>
      </header>
      {account && <Account close={() => setAccount(false)} />}
      <main id="content" tabIndex={-1}>{current && <current.view />}</main>
    </>
  );
}
