/** An application as `app show` has it: what the log wants, beside what the nodes report. Pure. */
import { type AppStatus, exposuresOf } from '@hivemind/contracts'
import { type Application, servicesOf } from '../applications.ts'
import type { App } from '../kinds.ts'
import type { ServiceProgress } from '../rollout/state.ts'
import { currentOf, historyOf, stateOf } from './history.ts'

/** The answer to an ask has at most 600,000 characters. */
const NOTE_MAX = 200

/** @param progress - null if no holder answers */
export function statusOf (application: Application, progress: readonly ServiceProgress[] | null): AppStatus {
  const { row, app } = application
  const current = servicesOf(application, currentOf(app))
  const specs = new Map([...servicesOf(application, app.wanted), ...current].map(({ name, spec }) => [name, spec]))
  const services = progress ?? current.map(({ name: service, replicas: wanted }) =>
    ({ service, state: 'unknown', ready: 0, wanted, note: '', replicas: [] }))
  return {
    app: row.name, version: app.version, state: overallState(app, progress), wanted: app.wanted, serving: app.serving,
    services: services.map(({ service, state, ready, wanted, note }) => {
      const { image = '', imageSource = '' } = specs.get(service) ?? {}
      return { service, state, ready, wanted, image, imageSource, note: note.slice(0, NOTE_MAX) }
    }),
    replicas: services.flatMap(({ service, replicas }) => replicas.map(({ name, id: _id, note, ...replica }) =>
      ({ name, service, ...replica, note: note.slice(0, NOTE_MAX) }))),
    exposed: exposuresOf(current), releases: historyOf(application),
    ...app.preview && { expiresAt: new Date(app.preview.expiresAt).toISOString() }
  }
}

function overallState (app: App, progress: readonly ServiceProgress[] | null): AppStatus['state'] {
  const { removing = false, wanted, rollout } = app
  if (removing) return 'removing'
  const state = stateOf(app, wanted)
  if (state === 'canary' || state === 'shadow') return state
  if (rollout?.release !== wanted) return 'rolling'
  if (rollout.phase !== 'done') return rollout.phase === 'returning' ? 'rolling-back' : 'rolling'
  if (app.serving === 0) return 'failed'
  if (progress === null) return 'unknown'
  return progress.some(({ state, ready, wanted }) => state !== 'finished' && ready < wanted) ? 'incomplete' : 'settled'
}
