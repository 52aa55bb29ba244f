/**
 * The asks behind `hivemind route replay`, `route calibrate` and `route record`. The commands themselves run in the
 * client, because they read or write the file of requests there.
 */
import { type Calibration, calibrationInput, replayInput, replayPart } from '@hivemind/contracts'
import { type AskContext, defineAsk, ipFamily } from '@hivemind/role'
import * as z from 'zod'
import { addressOf, type Config, httpsPortOf, portOf } from '../config.ts'
import type { Destination } from '../http-sender.ts'
import { isWildcard } from '../listeners/ports.ts'
import type { WebProxy } from '../proxy.ts'
import { calibrate, type Measured, planCalibration, whyInconclusive } from '../replay/calibration.ts'
import { LoadGenerator } from '../replay/load-generator.ts'
import { loadTestProblem, RouteRequests } from '../replay/outgoing.ts'
import { Replay } from '../replay/replay.ts'
import type { Reservations } from '../replay/reservation.ts'
import { canBeTapped, type Route } from '../routes/route.ts'
import { recordRequests } from '../taps/recording.ts'
import type { TapQueue } from '../taps/tap-queue.ts'
import type { ProxyContext, View } from '../view.ts'
import { findRow, type RouteAsks, routeOption } from './lookup.ts'

type Context = AskContext<Config, View>

/** How long a replayed request may take, up to the end of its answer. */
const REPLAY_TIMEOUT_MS = 60_000
/** The smallest capacity that the schema of a route accepts. */
const CAPACITY_MIN = 0.01

const NOT_MEASURED: Measured = { baselineMs: null, carried: null, limit: null, steps: [] }

export function loadTestAsks(proxy: WebProxy, reservations: Reservations): RouteAsks {
  let replay: Replay | null = null
  let isBusy = false
  /** Run one load test at a time, because two would distort each other's measurements. */
  async function* alone<Value>({ self }: Context, run: () => AsyncIterable<Value>): AsyncGenerator<Value> {
    if (isBusy) throw new Error(`${self.name} is already running a load test; wait for it, or choose a node with --on`)
    isBusy = true
    try {
      yield* run()
    } finally {
      isBusy = false
      replay = null
    }
  }
  const options = { needs: 'operator', dryRun: true, audit: ({ route }: { route: string }) => route } as const
  return {
    'route-replay': defineAsk(
      replayInput,
      (input, context: Context) =>
        alone(context, async function* () {
          replay = await prepareReplay(input, proxy, context)
          yield* replay.run(context.signal)
        }),
      { ...options, allowsStale: true }
    ),
    'route-replay-part': defineAsk(
      replayPart,
      ({ id, requests, isLast }) => {
        if (replay?.id !== id) throw new Error('the replay has ended')
        replay.add(requests, isLast)
        return {}
      },
      { needs: 'operator', local: true, audit: false }
    ),
    'route-calibrate': defineAsk(
      calibrationInput,
      (input, context: Context) => alone(context, () => calibrateRoute(input, proxy, reservations, context)),
      options
    )
  }
}

/** @throws when this node does not serve the route, or the route cannot be load-tested */
async function servedRoute(text: string, proxy: WebProxy, context: ProxyContext): Promise<Route> {
  const { id, name } = await findRow(text, context)
  const route = context.view.routes.find(one => one.id === id)
  const refusal = proxy.invalidRoutes(context.view).find(one => one.id === id)?.reason
  if (route === undefined || refusal !== undefined)
    throw new Error(`route ${name} is not served: ${refusal ?? 'not yet'}`)
  const problem = loadTestProblem(route)
  if (problem !== null) throw new Error(problem)
  return route
}

async function prepareReplay(
  { route: text, allMethods, maxOpen }: z.output<typeof replayInput>,
  proxy: WebProxy,
  context: Context
): Promise<Replay> {
  const route = await servedRoute(text, proxy, context)
  const requests = new RouteRequests(route, context.view.routes, allMethods)
  const sender = context.dryRun
    ? null
    : new LoadGenerator(localListenerOf(route, requests.host, context), REPLAY_TIMEOUT_MS)
  return new Replay({ route: route.name, requests, sender, maxOpen })
}

/** Where clients reach the nginx of this node: with HTTPS if the host has a certificate, since HTTP may redirect. */
function localListenerOf(
  { https, host: pattern }: Route,
  name: string,
  { config, self, view }: Pick<ProxyContext, 'config' | 'self' | 'view'>
): Destination {
  const address = addressOf(config, self.name) ?? '0.0.0.0'
  const host = !isWildcard(address) ? address : ipFamily(address) === 6 ? '::1' : '127.0.0.1'
  const { proxyProtocol } = config
  const isSecure =
    https !== 'off' &&
    view.certificates.some(
      ({ names, fingerprint }) =>
        fingerprint !== '' && names.some(one => one === pattern || one === name.replace(/^[^.]+/, '*'))
    )
  // The certificate is our own, and may be of a CA that only the clients know.
  return isSecure
    ? { host, port: httpsPortOf(config), tls: { servername: name, rejectUnauthorized: false }, proxyProtocol }
    : { host, port: portOf(config), tls: null, proxyProtocol }
}

async function* calibrateRoute(
  input: z.output<typeof calibrationInput>,
  proxy: WebProxy,
  reservations: Reservations,
  context: Context
): AsyncGenerator<string | Calibration> {
  const { self, dryRun, resources } = context
  const route = await servedRoute(input.route, proxy, context)
  const plan = planCalibration(route, input, proxy.poolsOf(context.view), context)
  let measured = NOT_MEASURED
  try {
    if (!dryRun) measured = yield* calibrate(plan, input, reservations, context)
  } catch (error) {
    throw new Error(`the calibration has stopped: ${(error as Error).message}`)
  }
  const doubt = dryRun ? null : whyInconclusive(measured, self.name)
  const capacity = Math.max(CAPACITY_MIN, measured.carried ?? 0)
  if (doubt === null) {
    await resources.change({ id: route.id }, ({ definition }) => {
      if (String(definition['to']) !== String(route.to))
        throw new Error("the route's target has changed in the meantime")
      return { definition: { ...definition, capacity } }
    })
  }
  const { id: instance, node } = plan.instance
  const notes = [
    doubt,
    measured.limit === 'errors' && 'Above that, requests fail.',
    node === self.name && 'The instance shares its node with the sender, so its real capacity may be higher.',
    dryRun && 'Dry run: nothing was sent.'
  ].filter(note => typeof note === 'string')
  const isSaved = !dryRun && doubt === null
  yield { route: route.name, instance, node, ...measured, isSaved, previous: route.capacity ?? null, notes }
}

const recordInput = z.strictObject({
  route: routeOption,
  percent: z.number().min(0.01).max(100).default(100),
  credentials: z.boolean().default(false),
  keepQuery: z.array(z.string().min(1).max(200)).max(64).default([])
})

export const recordingAsks = (queue: TapQueue): RouteAsks => ({
  'route-record': defineAsk(
    recordInput,
    async function* ({ route: text, ...options }, context) {
      const { id, name } = await findRow(text, context)
      const route = context.view.routes.find(route => route.id === id)
      if (route === undefined || !canBeTapped(route))
        throw new Error(`route ${name} does not forward HTTP requests to instances, so it cannot be recorded`)
      yield* recordRequests(queue, route, options, context.signal)
    },
    {
      needs: 'operator',
      local: true,
      audit: ({ route }) => route,
      stricter: { needs: 'admin', about: 'with credentials', when: ({ credentials }) => credentials }
    }
  )
})
