/**
 * The limits of tokens with the permission `producer`. Such a token may sit in a public web form, so it appends events
 * of its own types, and learns nothing else about the cluster.
 */
import { hash } from 'node:crypto'
import type { Meta, RouteName } from '@hivemind/api'
import { errorOf, readAccessToken } from '@hivemind/api/internal'
import { type ErrorDetails, HivemindError } from '@hivemind/base'
import { producerSession } from '@hivemind/control'
import type { Caller } from './authentication.ts'

/** @throws {HivemindError} HIVE_API_FORBIDDEN */
export function checkProducerRoute(caller: Caller, route: RouteName | undefined): void {
  if (route !== 'log-append') throw forbidden(caller, `cannot use ${route ?? 'this path'}`)
  if (caller.readsOnly === true) throw forbidden(caller, 'this call is read-only')
}

/** @returns the first type that the producer's token does not name */
export const foreignType = ({ events = [] }: Caller, given: ReadonlyArray<{ type: string }>): string | undefined =>
  given.find(({ type }) => !events.includes(type))?.type

export function forbidden({ actor, events = [] }: Caller, why: string): HivemindError {
  const message = `${actor} has the producer permission, and ${why}`
  const hint = `It can only append events of these types: ${events.join(', ')}.`
  return new HivemindError(errorOf('HIVE_API_FORBIDDEN', message, { hint }))
}

export const producerName = ({ shown }: Caller): string => readAccessToken(shown?.token ?? '')?.name ?? ''

/**
 * The session that the log gets for one that a producer has named. Each token has sessions of its own, so it can
 * neither use up the sequence numbers of others nor read their answers. That includes a new token of the same name.
 */
export function ownSession({ shown }: Caller, session: string): string {
  if (session === '') return ''
  const owner = readAccessToken(shown?.token ?? '')?.hash ?? ''
  return producerSession(owner, hash('sha256', session, 'hex'))
}

/** These errors are about the caller's own request. Others name nodes, and say what is wrong with them. */
const OWN_ERRORS = /^HIVE_(API|EVENT|SESSION)_/

/** An error as a producer may see it. The code, `changed` and `retry` stay, because a client acts on them. */
export function producerError(error: ErrorDetails): ErrorDetails {
  if (OWN_ERRORS.test(error.code)) return error
  const hint =
    'Repeat the request with the same session and sequence. An admin can see the cause with: hivemind status.'
  return { ...error, message: 'the cluster cannot confirm the append now', hint }
}

/** A producer learns the positions of its own events, but not the state of the cluster. */
export const PRODUCER_META: Meta = {
  epoch: 0,
  index: 0,
  consistency: 'linearizable',
  stale: false,
  ageMs: 0,
  leader: null,
  degraded: false
}
