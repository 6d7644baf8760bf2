/** KalamDB in React: rows that stay up to date. `db` comes from connect() in kalam.js. */
import {useCallback, useEffect, useRef, useState, useSyncExternalStore} from 'react';

const LOADING = [null, null];

/** [rows, error]: null and null until they have come. Write `options` as a literal; it may change with each rendering. */
export function useLive(db, text, options = {}) {
  const userOf = () => db.user?.id;
  const user = useSyncExternalStore(useCallback(watcher => db.onUser(watcher), [db]), userOf, userOf);
  const question = JSON.stringify([user, text, options], (_, value) => typeof value === 'bigint' ? `${value}` : value);
  const [last, setLast] = useState({});
  const latest = useRef(options);
  latest.current = options;
  useEffect(() => {
    const show = (...answer) => setLast({db, question, answer});
    setLast({});
    return db.live(text, rows => show(rows, null), {...latest.current, onError: error => show(null, error)});
  }, [db, question]);
  // Not even one rendering shows the rows of the former user or query.
  return last.db === db && last.question === question ? last.answer : LOADING;
}
