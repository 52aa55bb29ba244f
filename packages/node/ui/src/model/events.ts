/** Entries of the log as short phrases. Anybody who may append events chooses their payload. Pure. */
import type { LogRow } from '@hivemind/api'
import { capitalised, nodeText } from './format.ts'
import { type Tone, toneOf } from './states.ts'

export type Entry = Pick<LogRow, 'index' | 'at' | 'kind' | 'type' | 'payload' | 'actor' | 'reason'> & {
  readonly object?: string | undefined
  /** The name of its node, if that was removed. */
  readonly member?: string | undefined
}

export interface LogEvent {
  readonly entry: Entry
  /** Such as `vm/db`; empty if the entry is about no single object. */
  readonly object: string
  /** What happened to it. */
  readonly text: string
  readonly tone: Tone
  readonly reason: string
  /** Who ordered it, or else which role did it. */
  readonly actor: string
}

type Phrase = Partial<Pick<LogEvent, 'object' | 'text' | 'tone' | 'reason'>>
type NodeNames = ReadonlyMap<string, string>

const CHANGED = 'was changed'
const KEEPS_SIZE = 'keeps its size'

const at = (value: unknown, ...path: readonly string[]): unknown =>
  path.reduce((inner, key) => (Object(inner) as Record<string, unknown>)[key], value)

function textAt(value: unknown, ...path: readonly string[]): string {
  const found = at(value, ...path)
  return typeof found === 'string' || typeof found === 'number' ? String(found) : ''
}

/** The decision about a join request names only the request. @returns the names of the nodes by those IDs */
export const requestersIn = (entries: readonly Entry[]): NodeNames =>
  new Map(
    entries
      .filter(({ kind, type }) => kind !== 'event' && type === 'join-requested')
      .map(({ payload }) => [textAt(payload, 'request'), textAt(payload, 'claim', 'name')])
  )

/** @param nodes - names by the ID of the node, or of its join request */
export function eventOf(entry: Entry, nodes: NodeNames): LogEvent {
  const isByRole = entry.kind !== 'event' && entry.type === 'role-wrote'
  const type = isByRole ? textAt(entry.payload, 'fact', 'type') : entry.type
  const body = isByRole ? at(entry.payload, 'fact', 'body') : entry.payload
  const {
    object = entry.object ?? '',
    text = type.replaceAll('-', ' '),
    tone = 'idle',
    reason = ''
  } = entry.kind === 'event' ? eventPhrase(entry) : phraseOf(type, body, entry, nodes)
  const actor = /^(?:person:|role:(?:hivemind-)?)?([^@ ]*)/.exec(entry.actor ?? '')?.[1] ?? ''
  // An agent records the first use of a token on each day in this way.
  if (type === 'resource-changed' && object.startsWith('access-token/') && entry.reason === 'used')
    return { entry, object, text: 'was used', tone, reason: '', actor }
  return { entry, object, text: object === '' ? capitalised(text) : text, tone, reason: entry.reason || reason, actor }
}

/** An event may have any type, also that of a decision, so only the role `fleet` is believed. */
function eventPhrase({ type, payload, actor }: Entry): Phrase {
  if (type !== 'fleet-scaled' || actor?.startsWith('role:fleet@') !== true) return { text: `event ${type}` }
  const reasons = at(payload, 'reasons')
  const count = (...path: readonly string[]): number => Number(textAt(payload, 'change', ...path))
  const created = count('create')
  const drained = count('drain', 'length')
  return {
    object: `pool/${textAt(payload, 'pool')}`,
    reason: Array.isArray(reasons) ? reasons.join('; ') : '',
    text: created > 0 ? `grows by ${created}` : drained > 0 ? `shrinks by ${drained}` : KEEPS_SIZE,
    tone: created + drained > 0 ? 'busy' : 'idle'
  }
}

function phraseOf(type: string, body: unknown, { object = '', member }: Entry, nodes: NodeNames): Phrase {
  const id = textAt(body, 'member')
  const name = nodes.get(id) ?? member ?? id
  const node = `node/${name}`
  const role = `role/${textAt(body, 'role')}`
  switch (type) {
    case 'resource-created':
      return { text: 'was created', ...resourcePhrase(object, at(body, 'definition')) }
    case 'resource-changed':
      return { text: CHANGED, ...resourcePhrase(object, at(body, 'definition')) }
    case 'resource-removed':
      return object === '' ? {} : { text: 'was removed' }
    case 'member-failed':
      return at(body, 'stopped') === true
        ? { object: node, text: 'was stopped' }
        : { object: node, text: 'became unreachable', tone: 'bad' }
    case 'member-returned':
      return { object: node, text: 'is back', tone: 'good' }
    case 'member-drained':
      return at(body, 'draining') === false
        ? { object: node, text: 'gets work again' }
        : { object: node, text: 'is draining', tone: 'warning' }
    case 'member-prepared':
      return { object: node, text: `was prepared by ${String(at(body, 'role'))}`, tone: 'good' }
    case 'member-leaving':
      return { object: node, text: 'is leaving', tone: 'warning' }
    case 'member-torn-down':
      return Object(at(body, 'failed')).length > 0
        ? { object: node, text: 'could not be torn down', tone: 'bad' }
        : { object: node, text: 'was torn down' }
    case 'member-left':
      return { object: node, text: 'has left' }
    case 'member-removed':
    case 'member-tagged':
    case 'member-renamed':
    case 'member-readmitted':
      return { object: node, text: `was ${type.slice('member-'.length)}` }
    case 'join-requested':
      return { object: `node/${textAt(body, 'claim', 'name')}`, text: 'asks to join', tone: 'busy' }
    case 'join-approved':
    case 'join-denied':
      return decisionPhrase(type, body, nodes)
    case 'role-enabled':
    case 'role-disabled':
      return { object: role, text: `was ${type.slice('role-'.length)}` }
    case 'upgrade-finished':
      return { text: `the upgrade to ${textAt(body, 'release')} was finished` }
    case 'event-type-removed':
      return { text: `the declaration of ${textAt(body, 'type')} was removed` }
    case 'role-granted':
      return { object: role, text: `was given to ${nodeText(name)}` }
    default:
      return {}
  }
}

function decisionPhrase(type: string, body: unknown, nodes: NodeNames): Phrase {
  const name = nodes.get(textAt(body, 'request'))
  if (name === undefined) return {}
  return type === 'join-approved'
    ? { object: `node/${name}`, text: 'was let in', tone: 'good' }
    : { object: `node/${name}`, text: 'was not let in', reason: textAt(body, 'message') }
}

function resourcePhrase(object: string, definition: unknown): Phrase {
  const field = (name: string): string => textAt(definition, name)
  const withState = (state: string): Phrase => ({ text: `is ${state}`, tone: toneOf(state), reason: field('reason') })
  switch (object.split('/')[0]) {
    case 'machine':
      return field('state') === '' ? {} : withState(field('state'))
    case 'user':
      if (at(definition, 'enabled') === false) return withState('disabled')
      return field('suspended') === '' ? {} : { ...withState('suspended'), reason: field('suspended') }
    case 'hivemind-release':
      return { object: `hivemind-app/${field('app')}`, text: `got release ${field('number')}`, tone: 'busy' }
    case 'hivemind-app':
      return applicationPhrase(definition)
    default:
      return {}
  }
}

function applicationPhrase(definition: unknown): Phrase {
  const wanted = textAt(definition, 'wanted')
  const serving = textAt(definition, 'serving')
  const failure = textAt(definition, 'rollout', 'failure', 'reason')
  if (failure !== '' && textAt(definition, 'rollout', 'release') === wanted)
    return { text: `gave up release ${wanted}`, tone: 'bad', reason: failure }
  if (wanted === '') return {}
  if (wanted !== serving && at(definition, 'shadow') !== undefined) return { text: `has release ${wanted} on trial` }
  return wanted === serving
    ? { text: `serves release ${serving}`, tone: 'good' }
    : { text: `rolls out release ${wanted}`, tone: 'busy' }
}

/** Kinds that roles and sessions write for themselves, or as parts of an order that has its own entry. */
const BOOKKEEPING =
  /^(access-token|network-address|ssh-usage|role-schedule|hivemind-load|hivemind-(revision|notice))\/|^image\/app-/

/** Whether an entry is only a step of a larger change, such as the writes of replicas and routes in a rollout. */
function isDetail({ entry, object, text, actor }: LogEvent): boolean {
  const isByRole = entry.actor?.startsWith('role:') === true
  if (entry.kind === 'noop' || BOOKKEEPING.test(object) || text === KEEPS_SIZE) return true
  const isPartOfRollout = actor === 'deployer' && !object.startsWith('hivemind-app/')
  return isByRole && (text === CHANGED || object === '' || isPartOfRollout)
}

/** Each event once, and only the last step of a machine. @param events - the latest first */
export function headlines(events: readonly LogEvent[]): readonly LogEvent[] {
  const topicOf = ({ object, text }: LogEvent): string => (object.startsWith('machine/') ? object : `${object} ${text}`)
  return [
    ...Map.groupBy(
      events.filter(event => !isDetail(event)),
      topicOf
    ).values()
  ].flatMap(same => same.slice(0, 1))
}

const KIND_NAMES = new Map([
  ['vm', 'guest'],
  ['hivemind-app', 'application'],
  ['app', 'application']
])

/** An object such as `vm/db`, in the words of the console. */
export function partsOfObject(object: string): { readonly kind: string; readonly name: string } {
  const [, kind = '', name = object] = /^([^/]+)\/(.+)$/.exec(object) ?? []
  if (kind === 'node') return { kind, name: nodeText(name) }
  if (kind === 'vm' && name.startsWith('volume.')) return { kind: 'volume', name: name.slice('volume.'.length) }
  return { kind: KIND_NAMES.get(kind) ?? kind.replace(/^hivemind-/, ''), name }
}
