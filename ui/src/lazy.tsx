// Views whose libraries are loaded when they are opened.
import type {ComponentType} from 'preact';
import {useEffect, useState} from 'preact/hooks';
import {Problem} from './parts';

export function lazy(load: () => Promise<ComponentType>): ComponentType {
  let loaded: ComponentType | undefined;
  return function Lazy() {
    const [View, setView] = useState<ComponentType | undefined>(() => loaded);
    const [failed, setFailed] = useState(false);
    useEffect(() => {
      if (!loaded) load().then(view => { loaded = view; setView(() => view); }, () => setFailed(true));
    }, []);
    // A browser may remember a failed import, and an upgraded server has other files: only a reload is sure to help.
    if (failed) return <Problem text="This view could not be loaded. Reload the page." />;
    return View ? <View /> : <p role="status">Loading …</p>;
  };
}
