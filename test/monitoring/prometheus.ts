/**
 * Debian's Prometheus for tests, set up as docs/how-to/monitoring.md says, with the shipped rules and short intervals.
 *
 * Starts a process, and uses a temporary directory and 127.0.0.1.
 */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort, type Site, until } from '../rig/index.ts'

type Labels = Readonly<Record<string, string>>
export interface Sample {
  readonly metric: Labels
  readonly value: readonly [number, string]
}

export interface Prometheus {
  readonly query: (expression: string) => Promise<readonly Sample[]>
  /** The labels of the alerts that fire, with `alertname`. */
  readonly alerts: () => Promise<readonly Labels[]>
  /** The targets that it knows now. */
  readonly targets: () => Promise<ReadonlyArray<{ readonly labels: Labels; readonly health: string }>>
  readonly failedDiscoveries: () => Promise<number>
  readonly stop: () => Promise<void>
}

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')

/** The queries of the shipped dashboard, with values for Grafana's variables. */
export const dashboardQueries = (): readonly string[] =>
  (
    JSON.parse(read('packaging/monitoring/hivemind-dashboard.json')) as { panels: [{ targets?: [{ expr: string }] }] }
  ).panels
    .flatMap(({ targets = [] }) => targets)
    .map(({ expr }) => expr.replaceAll('$job', 'hivemind').replaceAll('$__rate_interval', '1m'))

/** @returns the configuration. The first voter is asked for the targets */
async function configure(site: Site, voters: readonly string[], directory: string): Promise<string> {
  const write = (name: string, text: string): void => writeFileSync(join(directory, name), text, { mode: 0o600 })
  const [addresses, certificates]: [string[], string[]] = [[], []]
  for (const name of voters) {
    addresses.push(`127.0.0.1:${await freePort()}`)
    await site.node(name).run('agent https on --listen', addresses.at(-1) ?? '')
    certificates.push(await site.node(name).run('agent https --pem'))
  }
  write('hivemind.pem', certificates.join(''))
  write('hivemind.token', await site.node(voters[0] ?? '').run('access-token create prometheus'))
  write('hivemind.rules.yml', read('packaging/monitoring/hivemind.rules.yml').replace(/for: 1m/g, 'for: 1s'))
  const [, configuration = ''] = /^```yaml\n([\s\S]*?)^```/m.exec(read('docs/how-to/monitoring.md')) ?? []
  write(
    'prometheus.yml',
    configuration
      .replace(/15s/g, '3s')
      .replaceAll('10.0.0.1:7443', addresses[0] ?? '')
      .replaceAll('/etc/prometheus', directory)
  )
  return join(directory, 'prometheus.yml')
}

/** Opens the HTTPS ports of the voters on 127.0.0.1, and resolves when Prometheus answers. */
export async function startPrometheus(site: Site, voters: readonly string[]): Promise<Prometheus> {
  const directory = mkdtempSync(join(tmpdir(), 'hm-prometheus-'))
  const file = await configure(site, voters, directory)
  execFileSync('promtool', ['check', 'config', file])
  const address = `127.0.0.1:${await freePort()}`
  const child = spawn(
    'prometheus',
    [`--config.file=${file}`, `--storage.tsdb.path=${join(directory, 'data')}`, `--web.listen-address=${address}`],
    { stdio: 'ignore' }
  )
  const ended = once(child, 'exit')
  const get = async <Data>(path: string): Promise<Data> => {
    const answer = (await (await fetch(`http://${address}/api/v1/${path}`)).json()) as { data: Data; error?: string }
    if (answer.error !== undefined) throw new Error(answer.error)
    return answer.data
  }
  const query: Prometheus['query'] = async expression =>
    (await get<{ result: Sample[] }>(`query?query=${encodeURIComponent(expression)}`)).result
  await until('Prometheus', async () => await query('1'))
  return {
    query,
    alerts: async () => (await query('ALERTS{alertstate="firing"}')).map(({ metric }) => metric),
    targets: async () => (await get<{ activeTargets: [] }>('targets')).activeTargets,
    failedDiscoveries: async () =>
      Number(
        /^prometheus_sd_http_failures_total (\d+)/m.exec(await (await fetch(`http://${address}/metrics`)).text())?.[1]
      ),
    async stop() {
      child.kill()
      await ended
      rmSync(directory, { recursive: true })
    }
  }
}
