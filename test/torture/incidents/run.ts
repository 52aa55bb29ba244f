/**
 * Stages incidents on real nodes, and looks at each as an operator would: `status` must not stay green, and `why` must
 * name the cause at its top.
 *
 * Uses agents, network namespaces, runc, nginx and sshd. Call `enterOwnNetwork` first.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { topOf } from '../../rig/clients/why.ts'
import { Cleanup, unavailable, until } from '../../rig/index.ts'
import { appsUnavailable } from '../../rig/steps/applications.ts'
import { type Incident, ROUNDS } from './incidents.ts'
import { Stage, startIncidentSite } from './stage.ts'

/** After it `status` must show the incident, and `why` is asked, once. */
const LIMIT_MS = 30_000
const LOOK_MS = 1_000

export const INCIDENT_NAMES = ROUNDS.flat().map(({ name }) => name)

type Say = (line: string) => void

/** @returns the number of incidents that failed */
export async function tortureIncidents(say: Say, names: readonly string[]): Promise<number> {
  const lacking = appsUnavailable() || unavailable('sshd', 'ssh-keygen', 'openssl')
  if (lacking !== false) throw new Error(`incidents cannot be staged here: ${lacking}`)
  const passes: boolean[] = []
  for (const round of ROUNDS) {
    const chosen = round.filter(({ name }) => names.includes(name))
    if (chosen.length > 0) passes.push(...(await stageRound(say, chosen)))
  }
  const failed = passes.filter(hasPassed => !hasPassed).length
  say(`incidents: ${passes.length - failed} of ${passes.length} passed`)
  return failed
}

async function stageRound(say: Say, incidents: readonly Incident[]): Promise<readonly boolean[]> {
  const cleanup = new Cleanup()
  try {
    const stage = new Stage(await startIncidentSite(cleanup))
    await Promise.all(incidents.map(async ({ name, prepare }) => await prepare(stage, name)))
    await until('a green status before the incidents', async () => {
      if (await isGreen(stage)) return true
      throw new Error(await stage.site.run('status'))
    })
    const watches: Array<Promise<boolean>> = []
    for (const incident of incidents) {
      await incident.strike(stage, incident.name)
      watches.push(watch(say, stage, incident))
    }
    return await Promise.all(watches)
  } finally {
    cleanup.run()
  }
}

async function isGreen({ site }: Stage): Promise<boolean> {
  const { stdout, stderr } = await site.try('status')
  if (stdout === '') throw new Error(`status fails: ${stderr}`)
  return stdout.includes('HEALTHY')
}

async function watch(say: Say, stage: Stage, incident: Incident): Promise<boolean> {
  const { name, missed = `${name}.test`, cause } = incident
  const [alarmMs] = await Promise.all([timeToAlarm(stage, incident), delay(LIMIT_MS)])
  const { stdout, stderr } = await stage.site.try('why', missed)
  const violations = [
    ...(alarmMs === null ? [`status does not show it within ${LIMIT_MS / 1_000} s`] : []),
    ...(cause.test(topOf(stdout)) ? [] : [`the first three lines do not match ${cause}`])
  ]
  say(
    [
      `${name}: ${alarmMs === null ? 'no alarm' : `alarm after ${Math.round(alarmMs / 1_000)} s`}; why ${missed}`,
      (violations.length === 0 ? topOf(stdout) : (stdout + stderr).trimEnd()).replace(/^/gm, '  | '),
      ...violations.map(text => `  VIOLATION: ${text}`)
    ].join('\n')
  )
  return violations.length === 0
}

/** Another incident may have turned `status` red already, so this one must have a problem of its own. */
async function timeToAlarm(stage: Stage, { name, alarm }: Incident): Promise<number | null> {
  const isOwn = (object: string): boolean => (alarm === undefined ? object.includes(name) : object === alarm)
  for (const startMs = performance.now(); ; await delay(LOOK_MS)) {
    const { items } = await stage.site.living.client.call('problem-list')
    const tookMs = performance.now() - startMs
    if (tookMs > LIMIT_MS) return null
    if (items.some(({ object, severity }) => isOwn(object) && severity !== 'info') && !(await isGreen(stage)))
      return tookMs
  }
}
