/**
 * Puts an entry into words, as a clause such as `ann drained node/b: the disk is replaced`. If the writer did not say
 * what it did, the clause lists the changed fields. The catalogue has the words for an application.
 */

import { isDeepStrictEqual } from 'node:util'
import { applicationDeed, type Deed } from '@hivemind/catalogue'
import { authorOf, type Entry, type History, resourceOf } from '../history/history.ts'

/** How many entries of a role are searched for its previous settings. */
const ROLE_ENTRIES_MAX = 20

/** @param object - the name of what it changes, or `it` */
export async function clauseOf(entry: Entry, object: string, history: History): Promise<string> {
  const who = authorOf(entry).text
  const deed = await deedOf(entry, history)
  const { cause } = entry
  const { reason } = deed ?? entry
  const done = nodeClause(entry, who, object) ?? `${who} ${deed?.action ?? (await actionOf(entry, object, history))}`
  const by = /^(task|cron) /.test(cause) ? ` with ${cause}` : ''
  return reason === '' ? done + by : `${done}${by}: ${reason.replace(/\s+/g, ' ').replace(/[. ]+$/, '')}`
}

/** @returns undefined unless the entry writes an application */
async function deedOf(entry: Entry, history: History): Promise<Deed | undefined> {
  if (entry.type !== 'resource-created' && entry.type !== 'resource-changed') return undefined
  if ((await history.resource(resourceOf(entry))).kind !== 'hivemind-app') return undefined
  const {
    body: { name, definition: after },
    reason
  } = entry
  const before = entry.type === 'resource-created' ? {} : (await writeBefore(entry, history))?.body.definition
  return applicationDeed(`app/${name}`, { before, after, reason })
}

/** The previous version of a resource, if the log still has it. */
async function writeBefore(entry: Entry, history: History) {
  const before = await history.before(entry)
  return before?.type === 'resource-created' || before?.type === 'resource-changed' ? before : undefined
}

const noted = (text: string): string => (text === '' ? '' : ` (${text})`)

function nodeClause(entry: Entry, who: string, node: string): string | null {
  switch (entry.type) {
    case 'cluster-created':
      return `${who} founded the cluster with ${node}`
    case 'cluster-recovered':
      return `${who} ${entry.body.how === 'restore' ? 'restored' : 'recovered'} the cluster without its lost nodes`
    case 'join-requested':
      return `${node} asked to join`
    case 'join-approved':
      return entry.body.by === 'token' ? `${node} joined with a token` : `${who} let ${node} join`
    case 'join-denied':
      return `${who} did not let ${node} join${entry.body.message === entry.reason ? '' : noted(entry.body.message)}`
    case 'member-failed':
      return entry.body.stopped
        ? `${node} became unreachable, because its agent was stopped`
        : `${node} became unreachable for ${entry.body.accusers.length} of its ${entry.body.observers} observers`
    case 'member-returned':
      return `${node} answered again`
    case 'member-readmitted':
      return `${who} readmitted ${node}, which had been shut out`
    case 'member-drained':
      return `${who} ${entry.body.draining ? 'drained' : 'ended the drain of'} ${node}`
    case 'member-prepared':
      return `role ${entry.body.role} prepared ${node}`
    case 'member-leaving':
      return `${who} began the teardown of ${node}`
    case 'member-torn-down':
      return entry.body.failed.length === 0
        ? `${node} was torn down`
        : `the teardown of ${entry.body.failed.join(', ')} failed on ${node}`
    case 'member-renamed':
      return `${who} renamed a node to ${entry.body.name}`
    case 'member-tagged':
      return `${who} changed the tags of ${node}`
    case 'member-left':
      return `${who} had ${node} leave the cluster`
    case 'member-removed':
      return `${who} removed ${node}`
    case 'voter-wanted':
      return `${who} made ${node} a voter`
    case 'voter-unwanted':
      return `${who} took the vote from ${node}`
    default:
      return null
  }
}

async function actionOf(entry: Entry, object: string, history: History): Promise<string> {
  switch (entry.type) {
    case 'resource-created':
      return `created ${object}`
    case 'resource-removed':
      return `removed ${object}`
    // The reason of a role says what it did; that of a person only says why.
    case 'resource-changed':
      return entry.reason !== '' && !authorOf(entry).isPerson
        ? `changed ${object}`
        : await changeOf(entry, object, history)
    case 'event-appended':
      return entry.reason !== '' && !authorOf(entry).isPerson
        ? 'recorded'
        : `recorded the event ${entry.body.event}${noted(fieldsText(entry.body.payload))}`
    case 'token-created':
      return `created the join token ${entry.body.id}`
    case 'voter-replaced':
      return `gave the vote of ${object} to ${await history.label(entry.body.by)}`
    case 'process-wanted':
      return `wanted ${object} ${entry.body.wanted}`
    case 'process-updated':
      return `updated ${object} to revision ${entry.body.revision} of its role`
    case 'processes-added':
      return `added processes to ${object}`
    case 'role-enabled':
      return await roleChangeOf(entry, history)
    case 'role-disabled':
      return `disabled the role ${entry.body.role}`
    case 'role-granted':
      return `gave the role ${entry.body.role} to ${object}`
    case 'role-update-begun':
      return `began to update the role ${entry.body.role} to ${entry.body.version}`
    case 'role-update-reported':
      return `reported on the update of the role ${entry.body.role}${noted(entry.body.problem)}`
    case 'role-update-decided':
      return `${entry.body.go ? 'resumed' : 'aborted'} the update of the role ${entry.body.role}`
    case 'consumer-moved':
      return `moved the consumer ${entry.body.consumer} of the role ${entry.body.role}`
    case 'upgrade-finished':
      return `finished the upgrade to ${entry.body.release}`
    case 'event-type-removed':
      return `removed the declaration of the event type ${entry.body.type}`
    case 'secret-set':
      return `${entry.body.from === 0 ? 'created' : 'changed'} the secret ${entry.body.name}`
    case 'secret-removed':
      return `removed the secret ${entry.body.name}`
    case 'cron-added':
      return `added the cron job ${entry.body.id}`
    case 'cron-paused':
      return `${entry.body.paused ? 'paused' : 'resumed'} the cron job ${entry.body.id}`
    case 'cron-removed':
      return `removed the cron job ${entry.body.id}`
    default:
      return `wrote an entry ${entry.type}`
  }
}

async function roleChangeOf({ body, index }: Entry & { type: 'role-enabled' }, history: History): Promise<string> {
  if (body.from === 0) return `enabled the role ${body.role}`
  const before = (await history.about(`role/${body.role}`, ROLE_ENTRIES_MAX, index - 1)).find(
    ({ type }) => type !== 'role-granted' && type !== 'consumer-moved'
  )
  const fieldsOf = async ({ config, version, members, selector }: typeof body): Promise<Fields> => ({
    ...config,
    'its version': version,
    'its selector': selector,
    'its nodes': members.length === 0 ? 'all' : await Promise.all(members.map(async id => await history.memberName(id)))
  })
  const changed = before?.type === 'role-enabled' ? differences(await fieldsOf(before.body), await fieldsOf(body)) : ''
  return `changed the role ${body.role}${noted(changed)}`
}

/** Describe the change of a resource. The changed fields are named only if the log still has the previous version. */
async function changeOf(
  entry: Entry & { type: 'resource-changed' },
  object: string,
  history: History
): Promise<string> {
  const before = await writeBefore(entry, history)
  if (before === undefined) return `changed ${object}`
  const { kind } = await history.resource(resourceOf(entry))
  // The log adds the defaults when it applies an entry.
  const defaults = Object.entries(history.node.control().kinds.get(kind)?.schema.properties ?? {}).map(
    ([name, schema]) => [name, schema.default]
  )
  const fieldsOf = async ({ name, parent, tags, keys, definition }: typeof entry.body | typeof before.body) =>
    ({
      ...Object.fromEntries(defaults),
      ...definition,
      'its name': name,
      'its tags': tags,
      'its unique keys': keys,
      'its parent': parent === '' ? 'none' : await history.label(parent)
    }) as Fields
  const was = await fieldsOf(before.body)
  const is = await fieldsOf(entry.body)
  const isSwitched = typeof is['enabled'] === 'boolean' && was['enabled'] === !is['enabled']
  const verb = !isSwitched ? 'changed' : is['enabled'] === true ? 'enabled' : 'disabled'
  // What the verb and the reason say is not told again.
  const told = { ...(isSwitched && { enabled: null }), ...(is['reason'] === entry.reason && { reason: null }) }
  return `${verb} ${object}${noted(differences({ ...was, ...told }, { ...is, ...told }))}`
}

export type Fields = Readonly<Record<string, unknown>>

const FIELDS_MAX = 5
const WORD_MAX = 40
const TEXT_MAX = 300
/** Larger numbers are times in milliseconds, which nobody can read. */
const TIME_MIN = 1e12
/**
 * Fields whose values are left out. Viewers can read them in the log, but sentences get pasted into chats and tickets.
 */
const PRIVATE = /secret|password|token|hash|key|proof|credential|auth|env/i

/** @returns null for what would be no help in a sentence, such as a hash or a table */
function valueText(name: string, value: unknown): string | null {
  if (PRIVATE.test(name)) return null
  if (typeof value === 'number') return value < TIME_MIN ? String(value) : null
  if (typeof value === 'boolean') return String(value)
  const isPlain = (text: unknown): boolean =>
    typeof text === 'string' && text.split(' ').every(word => word.length <= WORD_MAX && !/:.*@/.test(word))
  const texts = Array.isArray(value) ? value : [value]
  const text = texts.join(', ')
  if (!texts.every(isPlain) || text.length > TEXT_MAX) return null
  return /^[^\s,]+$/.test(text) ? text : JSON.stringify(text)
}

function listText(items: readonly string[]): string {
  const more = items.length - FIELDS_MAX
  return [...items.slice(0, FIELDS_MAX), ...(more > 0 ? [`${more} more`] : [])].join(', ')
}

/** Such as `quota from 1GB to 2GB, keys`. */
export function differences(before: Fields, after: Fields): string {
  const names = [...new Set([...Object.keys(after), ...Object.keys(before)])]
  return listText(
    names
      .filter(name => !isDeepStrictEqual(before[name], after[name]))
      .map(name => {
        const was = valueText(name, before[name])
        const is = valueText(name, after[name])
        const shown = name.slice(0, WORD_MAX).toWellFormed()
        if (after[name] === undefined) return `no ${shown}`
        if (is === null) return shown
        if (was === null || was === '""' || was.length > WORD_MAX) return `${shown} set to ${is}`
        return `${shown} from ${was} to ${is}`
      })
  )
}

/** Such as `pool web, machines 5`. */
export const fieldsText = (payload: unknown): string =>
  typeof payload !== 'object' || payload === null
    ? (valueText('', payload) ?? '')
    : listText(
        Object.entries(payload).flatMap(([name, value]) => {
          const text = valueText(name, value)
          return text === null || name.length > WORD_MAX ? [] : `${name} ${text}`
        })
      )
