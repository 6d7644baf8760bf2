// The server's health at a glance, and its load over time.
import {useEffect, useRef, useState} from 'preact/hooks';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import {Choice, Problem, useRows} from './parts';
import {quote} from './server';

const charts = [
  {title: 'Resident memory', metric: 'memory_usage_mb', unit: 'MB'},
  {title: 'Processor', metric: 'cpu_usage_percent', unit: '%'},
  {title: 'Connections', metric: 'active_connections', unit: ''},
  {title: 'Live queries', metric: 'active_subscriptions', unit: ''}
];
const ranges: Record<string, number> = {'1 hour': 1, '6 hours': 6, '1 day': 24, '7 days': 168};
const figures: [string, string][] = [
  ['server_version', 'Version'], ['server_uptime_human', 'Up for'], ['memory_rss_mb', 'Resident memory, MB'], ['total_namespaces', 'Namespaces'],
  ['total_tables', 'Tables'], ['total_users', 'Users'], ['active_connections', 'Connections'], ['active_subscriptions', 'Live queries'],
  ['jobs_running', 'Jobs running'], ['jobs_failed', 'Jobs failed']
];

function Chart({title, unit, hours, times, values}: {title: string; unit: string; hours: number; times: number[]; values: number[]}) {
  const place = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const element = place.current!;
    const style = getComputedStyle(element);
    const axis = {stroke: style.color, grid: {stroke: style.getPropertyValue('--line'), width: 1}};
    const plot = new uPlot({
      width: element.clientWidth, height: 160, legend: {show: false}, cursor: {show: false},
      axes: [axis, {...axis, size: 56}],
      scales: {x: {range: () => [Date.now() / 1000 - hours * 3600, Date.now() / 1000]}, y: {range: (_, low, high) => [Math.min(0, low), Math.max(1, high * 1.1)]}},
      series: [{}, {stroke: style.getPropertyValue('--accent'), width: 2}]
    }, [times, values], element);
    const resized = new ResizeObserver(() => plot.setSize({width: element.clientWidth, height: 160}));
    resized.observe(element);
    return () => { resized.disconnect(); plot.destroy(); };
  }, [times, values]);
  const latest = values.at(-1);
  return (
    <figure>
      <figcaption>{title}{latest === undefined ? '' : `, last sample: ${Math.round(latest * 10) / 10} ${unit}`}</figcaption>
      <div ref={place} role="img" aria-label={`${title} over time`} />
    </figure>
  );
}

const mebibytes = (bytes: number) => `${(bytes / 2 ** 20).toFixed(1)} MiB`;

/** What the memory of the process is used for, the largest parts first. */
function Memory() {
  const [parts, problem] = useRows('SELECT subsystem, part, bytes FROM system.memory', 5);
  const bytesOf = (part: string) => Number(parts?.find(row => row.subsystem === 'process' && row.part === part)?.bytes ?? 0);
  const all = bytesOf('anonymous');
  const shown = (parts ?? []).filter(row => row.subsystem !== 'process' || row.part === 'unexplained')
    .map(row => ({name: row.subsystem === 'process' ? 'other' : `${row.subsystem}: ${String(row.part).replaceAll('_', ' ')}`, bytes: Number(row.bytes)}))
    .filter(({bytes}) => bytes > all / 200).sort((a, b) => b.bytes - a.bytes);
  return (
    <section>
      <h2>Memory without mapped files: {mebibytes(all)}</h2>
      <Problem text={problem} />
      <ul class="shares">
        {shown.map(({name, bytes}) => (
          <li key={name}><span>{name}</span> <meter aria-label={name} min={0} max={all} value={bytes} /> <span>{mebibytes(bytes)}</span></li>
        ))}
      </ul>
    </section>
  );
}

export function Overview() {
  const [range, setRange] = useState('1 hour');
  const [stats, problem] = useRows('SELECT metric_name, metric_value FROM system.stats', 5);
  // One point for so many seconds: a chart has some 240.
  const seconds = ranges[range] * 15;
  const [samples, sampleProblem] = useRows(
    `SELECT metric_name, FLOOR(EXTRACT(EPOCH FROM sampled_at) / ${seconds}) * ${seconds} AS at, AVG(metric_value) AS value FROM dba.stats
     WHERE sampled_at > NOW() - INTERVAL '${ranges[range]} hours' AND metric_name IN (${charts.map(({metric}) => quote(metric)).join(', ')})
     GROUP BY 1, 2 ORDER BY 2`, 60);
  const valueOf = (metric: string) => stats?.find(row => row.metric_name === metric)?.metric_value ?? '';
  return (
    <>
      <h1>Overview</h1>
      <Problem text={problem || sampleProblem} />
      <dl class="figures">{figures.map(([metric, label]) => <div key={metric}><dt>{label}</dt><dd>{valueOf(metric)}</dd></div>)}</dl>
      <div class="bar"><Choice label="Range" value={range} change={setRange} options={Object.keys(ranges)} /></div>
      <div class="charts">
        {charts.map(({title, metric, unit}) => {
          const points = samples?.filter(row => row.metric_name === metric) ?? [];
          return <Chart key={metric} title={title} unit={unit} hours={ranges[range]} times={points.map(row => Number(row.at))} values={points.map(row => row.value)} />;
        })}
      </div>
      <Memory />
      {samples?.length === 0 && <p>Samples are taken every 30 seconds; the first ones are still to come.</p>}
    </>
  );
}
