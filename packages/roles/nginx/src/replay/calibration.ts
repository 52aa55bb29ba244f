/**
 * `route calibrate` finds how many requests a second one instance carries. This file runs one calibration: it chooses
 * the instance, keeps users away from it, and raises its load until it gets slow.
 */
import {
  type Calibration,
  type CalibrationStep,
  type calibrationInput,
  isStream,
  parseTestRequest
} from '@hivemind/contracts'
import type * as z from 'zod'
import { tlsOptionsOf } from '../http-sender.ts'
import { testHeaders } from '../instances/test-request.ts'
import { BASELINE_MIN_MS } from '../monitoring/wait-reports.ts'
import { encryptionOf } from '../routes/encryption.ts'
import { instancesOf, targetPool } from '../routes/groups.ts'
import { endpointOf, type Instance, type Pools } from '../routes/instance.ts'
import type { Route } from '../routes/route.ts'
import type { ProxyContext } from '../view.ts'
import { searchCapacity, verdictOf } from './capacity-search.ts'
import { LoadGenerator } from './load-generator.ts'
import { LoadSteps, type StepSettings } from './load-steps.ts'
import { RouteRequests } from './outgoing.ts'
import { type Reservations, routesUsing } from './reservation.ts'

type Input = z.output<typeof calibrationInput>
export type Measured = Pick<Calibration, 'baselineMs' | 'carried' | 'limit' | 'steps'>

export interface CalibrationPlan extends Pick<StepSettings, 'requests' | 'isExpected'> {
  readonly route: Route
  readonly instance: Instance
}

/** The first load would keep an instance that handles one request at a time busy for this share of the time. */
const FIRST_LOAD = 0.25

/** @throws when the route has nothing to calibrate */
export function planCalibration(
  route: Route,
  input: Input,
  pools: Pools,
  { view, self }: Pick<ProxyContext, 'view' | 'self'>
): CalibrationPlan {
  if (!route.targets.every(({ type }) => type === 'service' || type === 'server'))
    throw new Error(`route ${route.name} does not point to a service or to servers`)
  const instance = chooseInstance(route, input.instance, pools, self.name)
  const stream = routesUsing(instance.id, view.routes, pools).find(isStream)
  if (stream !== undefined) throw new Error(`users of route ${stream.name} cannot be kept away from ${instance.id}`)
  if (input.requests.length === 0) {
    if (route.test === '') throw new Error(`route ${route.name} has no --test; specify a file of requests`)
    const { method, path, status } = parseTestRequest(route.test)
    const requests = [{ method, path, headers: testHeaders(route, instance)[0] }]
    return { route, instance, requests, isExpected: one => one === status }
  }
  const own = new RouteRequests(route, view.routes, false)
  const requests = input.requests.map(one => own.toInstance(one, instance)).filter(one => typeof one !== 'string')
  if (requests.length === 0) throw new Error(`the file has no requests for route ${route.name}`)
  return { route, instance, requests, isExpected: status => status < 400 }
}

/**
 * Prefer an instance on another node, which shares no CPU with the sender. The user may also name one outside all
 * groups.
 */
function chooseInstance(route: Route, wanted: string | undefined, pools: Pools, self: string): Instance {
  const all = wanted === undefined ? instancesOf(route, pools) : (pools[targetPool(route)] ?? [])
  const fitting = all.filter(({ id, node, name }) => wanted === undefined || [id, node, name].includes(wanted))
  const chosen = fitting.find(({ node }) => node !== self) ?? fitting[0]
  if (chosen !== undefined) return chosen
  throw new Error(
    `route ${route.name} has no instance${wanted === undefined ? '' : ` "${wanted.slice(0, 80)}"`}; ` +
      'hivemind route show lists them'
  )
}

/**
 * Run a calibration, and yield lines of progress.
 *
 * @throws when users would be harmed, or the instance answers no request
 */
export async function* calibrate(
  { route, instance, requests, isExpected }: CalibrationPlan,
  input: Input,
  reservations: Reservations,
  context: ProxyContext
): AsyncGenerator<string, Measured> {
  const tls = tlsOptionsOf(encryptionOf(route))
  const sender = new LoadGenerator({ ...endpointOf(instance), tls }, Math.min(60, route.timeoutSeconds) * 1_000)
  const stop = new AbortController()
  const signal = AbortSignal.any([stop.signal, context.signal])
  signal.addEventListener('abort', () => {
    stop.abort(signal.reason)
    sender.close()
  })
  yield `keeping users away from ${instance.id}`
  const { drained, ended } = reservations.reserve(instance.id, context, stop)
  try {
    await drained
    return yield* measure(new LoadSteps({ ...input, sender, requests, isExpected, signal }), input)
  } catch (error) {
    throw signal.aborted ? signal.reason : error
  } finally {
    stop.abort()
    await ended
  }
}

async function* measure(load: LoadSteps, { multiplier, maxRate }: Input): AsyncGenerator<string, Measured> {
  yield 'measuring the instance without load'
  const { medianMs, meanMs } = await load.baseline()
  // The baseline is rounded as in the reports to the role `fleet`, so that both agree on what is slow.
  const baselineMs = Math.max(BASELINE_MIN_MS, Math.round(medianMs * 10) / 10)
  const search = searchCapacity((FIRST_LOAD * 1_000) / Math.max(baselineMs, meanMs), maxRate)
  const steps: CalibrationStep[] = []
  for (let next = search.next(); ;) {
    if (next.done === true) return { baselineMs, ...next.value, steps }
    yield `sending ${next.value} requests a second`
    const figures = await load.step(next.value, Math.max(baselineMs, meanMs) * multiplier)
    const verdict = verdictOf(figures, baselineMs, baselineMs * multiplier)
    const { sent, failed, medianMs } = figures
    steps.push({ perSecond: next.value, sent, failed, medianMs, verdict })
    next = search.next(verdict)
  }
}

/** Why a result is not kept; null when it is the capacity of the instance. Pure. */
export function whyInconclusive(
  { carried, limit }: Pick<Measured, 'carried' | 'limit'>,
  sender: string
): string | null {
  const atLeast = carried === null ? '' : `, which handles at least ${carried} requests per second`
  if (limit === 'sender') {
    return (
      `The limit was the sender on ${sender}, not the instance${atLeast}. Send with --on from a node with more ` +
      'spare CPU, or send a file with costlier requests.'
    )
  }
  if (limit === 'max-rate') return `The limit was --max-rate, not the instance${atLeast}.`
  return carried === null
    ? `The instance could not handle any load step: it ${limit === 'slow' ? 'is slow' : 'fails'}.`
    : null
}
