/** The CPU, memory and disk that nodes and guests use, now and in the last hour. */
import type { UsageSample } from '@hivemind/api'
import type { JSX } from 'preact'
import type { GuestSample, GuestUsage } from '../agent/answers.ts'
import { useQuery, useQueryOf } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import { useClusterQuery } from '../agent/rights.ts'
import { Chart, type Series } from '../components/chart.tsx'
import { Card, Stat, Stats } from '../components/layout.tsx'
import { Empty, Loaded } from '../components/results.tsx'
import { bytesText, MIB, UNKNOWN } from '../model/format.ts'
import { RECENT_SLOT_MS } from '../model/series.ts'
import type { Tone } from '../model/states.ts'

type Fill = UsageSample['disk'] | undefined

const percentOf = (fill: Fill): number | null => (fill?.totalBytes ? (100 * fill.usedBytes) / fill.totalBytes : null)
export const wholePercentText = (percent: number | null | undefined): string =>
  percent == null ? UNKNOWN : `${Math.round(percent)}%`
export const toneOfUsage = (percent: number): Tone => (percent >= 95 ? 'bad' : percent >= 80 ? 'warning' : 'good')

/** In percent. */
export const NODE_MEASURES: ReadonlyArray<Series<UsageSample>> = [
  { label: 'CPU', colour: 'honey', look: 'area', value: ({ cpuPercent }) => cpuPercent },
  { label: 'Memory', colour: 'blue', value: ({ memory }) => percentOf(memory) },
  { label: 'Disk', colour: 'grey', value: ({ disk }) => percentOf(disk) }
]

const FillStat = ({ label, fill }: { readonly label: string; readonly fill: Fill }): JSX.Element => (
  <Stat
    label={label}
    value={wholePercentText(percentOf(fill))}
    tone={toneOfUsage(percentOf(fill) ?? 0)}
    note={fill ? `${bytesText(fill.totalBytes - fill.usedBytes)} of ${bytesText(fill.totalBytes)} free` : ''}
  />
)

export function NodeStats({ node }: { readonly node: string }): JSX.Element {
  const sample = useQuery(queries.nodeUsage(node)).value?.samples.at(-1)
  const host = useQueryOf('placement', queries.hypervisors).value?.find(({ name }) => name === node)
  const totalBytes = (host?.memoryMiB ?? 0) * MIB
  const freeBytes = (host?.freeMemoryMiB ?? 0) * MIB
  return (
    <Stats>
      <Stat label='CPU' value={wholePercentText(sample?.cpuPercent)} note='of all processors' />
      <FillStat label='Memory' fill={sample?.memory} />
      <FillStat label='Disk' fill={sample?.disk} />
      {totalBytes > 0 && (
        <FillStat label='Reserved by guests' fill={{ totalBytes, usedBytes: totalBytes - freeBytes }} />
      )}
    </Stats>
  )
}

export const NodeChart = ({ node }: { readonly node: string }): JSX.Element => (
  <Card title='Last hour'>
    <Loaded result={useQuery(queries.nodeUsage(node))}>
      {usage =>
        usage?.problem === undefined ? (
          <Chart {...RECENT} slots={usage?.samples ?? []} series={NODE_MEASURES} format={wholePercentText} unit={25} />
        ) : (
          <Empty title='The node does not report its usage'>{usage.problem}</Empty>
        )
      }
    </Loaded>
  </Card>
)

/** All guests of a node share one request. @param node - empty to ask none */
export const useGuestUsage = (node: string, name: string): GuestUsage | undefined =>
  useClusterQuery(node !== '' && queries.guestUsage(node)).value?.find(one => one.name === name)

const RECENT = { slotMs: RECENT_SLOT_MS, height: 150 }
const CPU: Series<GuestSample> = { label: 'CPU', colour: 'honey', look: 'blocks', value: one => one.cpuPercent }
const MEMORY: Series<GuestSample> = { label: 'Memory', colour: 'blue', look: 'blocks', value: one => one.memoryBytes }

export const GuestCharts = ({ node, name }: { readonly node: string; readonly name: string }): JSX.Element => (
  <Card title='Last hour'>
    <Loaded result={useQuery(queries.guestUsage(node, { name }))}>
      {([usage]) =>
        usage?.samples.length ? (
          <>
            <Chart {...RECENT} slots={usage.samples} series={[CPU]} format={wholePercentText} unit={5} />
            <Chart {...RECENT} slots={usage.samples} series={[MEMORY]} format={bytesText} unit={MIB} />
          </>
        ) : (
          <Empty title='Nothing is measured yet'>A guest is measured while it runs.</Empty>
        )
      }
    </Loaded>
  </Card>
)
