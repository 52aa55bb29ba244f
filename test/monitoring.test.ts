/**
 * Goal: Prometheus scrapes agents over HTTPS with the configuration of docs/monitoring.md, and warns when a voter dies.
 * Method: three voters and the real Prometheus, with the intervals of the page made short.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { expectOk, Fleet, until } from './fleet.ts'
import { freePort } from './ports.ts'

const page = readFileSync(new URL('../docs/monitoring.md', import.meta.url), 'utf8')
const [configuration = '', rules = ''] = [...page.matchAll(/^```yaml\n([\s\S]*?)^```/gm)].map(([, text]) => text)
const missing = spawnSync('promtool', ['--version']).error !== undefined && 'Prometheus is not installed'

t.test('Prometheus scrapes three agents over HTTPS, and its alert fires when a voter dies', { skip: missing }, async t => {
  const directory = mkdtempSync(join(tmpdir(), 'hm-prometheus-'))
  const write = (name: string, text: string): void => writeFileSync(join(directory, name), text, { mode: 0o600 })
  const fleet = new Fleet()
  t.teardown(async () => { await fleet.stop(); rmSync(directory, { recursive: true }) })
  const voters = await fleet.voters(3)
  const targets: string[] = []
  let certificates = ''
  for (const { name } of voters) {
    const target = `127.0.0.1:${await freePort()}`
    expectOk(await fleet.run(name, ['agent', 'https', 'on', '--listen', target]))
    certificates += expectOk(await fleet.run(name, ['agent', 'https', '--pem'])).stdout
    targets.push(target)
  }
  write('hivemind.pem', certificates)
  write('hivemind.token', expectOk(await fleet.run('a', ['access-token', 'create', 'prometheus'])).stdout)
  write('hivemind.rules.yml', rules.replace(/for: 1m/g, 'for: 1s'))
  const quick = configuration.replace(/15s/g, '500ms')
  write('prometheus.yml', quick.replace(/targets: .*/, `targets: ${JSON.stringify(targets)}`))
  execFileSync('promtool', ['check', 'config', join(directory, 'prometheus.yml')])

  const port = await freePort()
  const prometheus = spawn('prometheus', [
    `--config.file=${join(directory, 'prometheus.yml')}`, `--storage.tsdb.path=${join(directory, 'data')}`,
    `--web.listen-address=127.0.0.1:${port}`, '--log.level=warn'
  ], { stdio: 'ignore' })
  const ended = once(prometheus, 'exit')
  t.teardown(async () => { prometheus.kill(); await ended })
  const query = async (expression: string): Promise<ReadonlyArray<{ readonly value: readonly [number, string] }>> => {
    const answer = await fetch(`http://127.0.0.1:${port}/api/v1/query?query=${encodeURIComponent(expression)}`)
    return (await answer.json() as { data: { result: Awaited<ReturnType<typeof query>> } }).data.result
  }
  const firing = (alert: string): Promise<number> =>
    query(`ALERTS{alertname="${alert}",alertstate="firing"}`).then(({ length }) => length)

  await until('three scraped agents', async () => (await query('up == 1')).length === 3)
  await until('three reachable voters', async () => (await query('hivemind_voters_reachable == 3')).length === 3)
  t.equal(await firing('HivemindVoterDown'), 0)
  await fleet.kill('c')
  await until('the alert', async () => await firing('HivemindVoterDown') === 1)
  t.equal(await firing('HivemindNoQuorum'), 0)
})
