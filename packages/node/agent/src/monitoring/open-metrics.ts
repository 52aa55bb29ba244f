/** The OpenMetrics 1.0 text format. Pure. */
import type { Metric } from '@hivemind/role/protocol'

export interface Family extends Omit<Metric, 'type'> {
  readonly type: Metric['type'] | 'info'
  readonly unit?: 'seconds' | 'bytes'
}

const SUFFIXES = { gauge: '', histogram: '', counter: '_total', info: '_info' } as const

/** Names get the prefix `hivemind_`. A name or a series that came before is left out: it would spoil the scrape. */
export function expositionText (families: readonly Family[]): string {
  const named = new Map(families.toReversed().map(family => [family.name, family]))
  return `${families.filter(family => named.get(family.name) === family).map(familyText).join('')}# EOF\n`
}

function familyText ({ name, type, about, unit, samples }: Family): string {
  const full = `hivemind_${name}`
  const head = [`# TYPE ${full} ${type}`, ...unit ? [`# UNIT ${full} ${unit}`] : [], `# HELP ${full} ${escaped(about)}`]
  const lines = new Map<string, string>()
  for (const [labels, value, suffix] of samples) {
    const series = `${full}${(type === 'histogram' && suffix) || SUFFIXES[type]}${labelText(labels)}`
    if (!lines.has(series)) lines.set(series, `${series} ${value}`)
  }
  return `${[...head, ...lines.values()].join('\n')}\n`
}

function labelText (labels: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escaped(value)}"`)
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`
}

const escaped = (text: string): string =>
  text.replaceAll('\0', '').replace(/[\\"\n]/g, found => found === '\n' ? '\\n' : `\\${found}`)

/** The same in the older text format of Prometheus, 0.0.4, in which a family has the name of its samples. */
export function olderText (text: string): string {
  return text.replace(/^# (UNIT .*|EOF)\n/gm, '').replace(/^# TYPE (\w+) (\w+)\n# HELP \w+ (.*)$/gm,
    (_all, name: string, type: Family['type'], about: string) => {
      const full = name + SUFFIXES[type]
      return `# HELP ${full} ${about.replace(/\\(.)/g, (both, one: string) => one === '"' ? one : both)}\n` +
        `# TYPE ${full} ${type === 'info' ? 'gauge' : type}`
    })
}
