/** Makes docs/reference/metrics.md from what `/metrics` would return, and finds metrics that the page lacks. */
import { SAMPLES_MAX } from '../../packages/sdk/role/src/monitoring/metrics.ts'
import { code, page, table } from './markdown.ts'
import { ANY, expositionWith, ROLE_METRICS } from './metric-samples.ts'

const INTRODUCTION = `# Metrics

<!-- Made by \`npm run docs -- --fix\` from the code of the metrics and scripts/docs/metrics-page.ts; edit there. -->

Each agent serves its metrics at \`/metrics\` of the [API](api.md), in the OpenMetrics format. \`/metrics?node=NAME\`
returns those of another node. [monitoring.md](../how-to/monitoring.md) sets up Prometheus, alerts and a dashboard.

The metrics of a role come from the nodes that hold it. A role has two seconds to report them, and at most
${SAMPLES_MAX.toLocaleString('en')} samples on each node. No label names a user or a client.`

/** What the descriptions of single metrics do not say. */
const NOTES: Readonly<Record<string, string>> = {
  fleet: 'Amounts are in the currency of the provider. `pool="*"` is all pools together.',
  hypervisor:
    'A virtual machine is measured by its QEMU process, and a container by its control group, including ' +
    'the page cache.',
  nginx:
    'The buckets of the histogram go from 5 ms to 7.5 s. Only routes with `--clusters` have the metrics about ' +
    'other clusters.'
}

export async function metricsPage(): Promise<string> {
  const titles = ['metric', 'type', 'labels', 'meaning']
  const ofAgent = rowsOf(await expositionWith(ANY, []))
  const sections = await Promise.all(
    Object.entries(ROLE_METRICS).map(async ([role, metrics]) =>
      [
        `## ${role}`,
        table(titles, rowsOf(await expositionWith(role, metrics)).slice(ofAgent.length)),
        NOTES[role] ?? []
      ].flat()
    )
  )
  return page(INTRODUCTION, '## Agent', table(titles, ofAgent), ...sections.flat())
}

function rowsOf(exposition: string): string[][] {
  return exposition
    .split(/^# TYPE /m)
    .slice(1)
    .map(family => {
      const [, name = '', type = ''] = /^(\w+) (\w+)/.exec(family) ?? []
      const samples = family
        .split('\n')
        .slice(1)
        .filter(line => line.startsWith(name))
      if (samples.length === 0) throw new Error(`${name} has no sample in scripts/docs/metric-samples.ts`)
      const shown = type === 'histogram' ? name : (/^\w+/.exec(samples.join())?.[0] ?? name)
      return [code(shown), type, labelsOf(samples), /^# HELP \w+ (.*)/m.exec(family)?.[1] ?? '']
    })
}

/** A label that has several values although the data has one of everything has a fixed set, which is listed. */
function labelsOf(samples: readonly string[]): string {
  const pairs = [...samples.join().matchAll(/(\w+)="([^"]*)"/g)].filter(([, label]) => label !== 'le')
  return [...Map.groupBy(pairs, ([, label = '']) => label)]
    .map(([label, found]) => {
      const values = [...new Set(found.map(([, , value = '']) => value))].filter(value => value !== ANY)
      return values.length > 1 ? `${code(label)} (${values.join(', ')})` : code(label)
    })
    .join(', ')
}

/**
 * Metrics that the source of a role declares, and that the page lacks.
 *
 * @param texts - sources by their path
 */
export function metricProblems(texts: ReadonlyMap<string, string>, text: string): string[] {
  return [...texts]
    .filter(([path]) => path.startsWith('packages/roles/'))
    .flatMap(([path, source]) =>
      [...source.matchAll(/\b(?:gauge|counter|histogram)\(\s*'(\w+)',\s*'([^'\\]*)/g)]
        .filter(
          ([, name, about = '']) => !text.split('\n').some(row => row.includes(`_${name}`) && row.includes(about))
        )
        .map(
          ([, name]) => `docs/reference/metrics.md lacks ${name} of ${path}: add it to scripts/docs/metric-samples.ts`
        )
    )
}
