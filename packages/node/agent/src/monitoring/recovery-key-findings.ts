/**
 * Whether the secrets have a key that the admin may not have. A voter that makes such a key records that with a claim.
 * Releases up to 0.1.2 recorded nothing, so for their keys the log must tell.
 */
import { type Control, presentSecretKey, type SecretKey, unseenKeyClaim } from '@hivemind/control'
import type { Entry } from '../why/entries.ts'
import type { HistoryNeeds } from '../why/history.ts'
import type { Finding } from './finding.ts'

const UNSEEN: Finding = {
  role: '', type: 'recovery-key-unseen', object: 'secrets', severity: 'warning', afterMs: 0,
  cause: 'the key of the secrets is not the one that hivemind init showed, so you may have no recovery key for a backup',
  remedy: 'Run hivemind secret rotate, keep the recovery key that it shows, and save a new backup'
}
/** The cluster is founded by one of the first entries. */
const FIRST_ENTRIES = [1, 2]
const FOUNDER_ENTRIES_MAX = 1_000
const INDEX_WAIT_MS = 1_000

export class RecoveryKeyCheck {
  /** What the log has told about a key. */
  #read = { id: '', isUnseen: false }

  findings (control: Control): readonly Finding[] {
    const id = presentSecretKey(control)
    return control.keys.has(unseenKeyClaim(id).key) || (this.#read.id === id && this.#read.isUnseen) ? [UNSEEN] : []
  }

  /** Read the log, once for each key. */
  async refresh (control: Control, node: HistoryNeeds): Promise<void> {
    const key = control.secretKeys.get(presentSecretKey(control))
    if (key === undefined || key.id === this.#read.id || node.readableIndex() < key.index) return
    if (await node.objects.catchUp(key.index, INDEX_WAIT_MS))
      this.#read = { id: key.id, isUnseen: await wasMadeUnseen(key, node) }
  }
}

/** Whether a role's write brought the key, in place of a lost one or while the only voter with the first was away. */
async function wasMadeUnseen ({ index }: SecretKey, node: HistoryNeeds): Promise<boolean> {
  const history = new (await import('../why/history.ts')).History(node)
  const entry = await history.entry(index)
  // Later releases give a reason.
  if (entry?.type !== 'secret-key-changed' || entry.reason !== '' || !/(^| via )role:/.test(entry.actor)) return false
  if (entry.body.from !== '') return true
  const first = await Promise.all(FIRST_ENTRIES.map(async at => await history.entry(at)))
  const [founder] = first.flatMap(one => one?.type === 'cluster-created' ? one.body.founder.id : [])
  return founder !== undefined && wasAway(founder, await history.about(founder, FOUNDER_ENTRIES_MAX, index))
}

/** @param entries - about the founder, the latest first. It deleted its key when it stopped voting */
function wasAway (founder: string, entries: readonly Entry[]): boolean {
  const own = entries.filter(({ body }) => 'member' in body && body.member === founder).map(({ type }) => type)
  return own.some(type => ['voter-unwanted', 'voter-replaced', 'member-left', 'member-removed'].includes(type)) ||
    own.find(type => type === 'member-failed' || type === 'member-returned') === 'member-failed'
}
