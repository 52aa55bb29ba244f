/**
 * Warns if the secrets are encrypted with a key whose recovery key the admin may never have seen. A voter that creates
 * such a key records that by claiming a unique key in the log. Releases up to 0.1.2 recorded nothing, so for their keys
 * the answer is derived from the entries around the change.
 */
import { type Control, presentSecretKey, unseenKeyClaim } from '@hivemind/control'
import type { HistorySource } from '../history/history.ts'
import { wasMadeUnseen } from '../stored.ts'
import type { Finding } from './finding.ts'
import { finding } from './problem-types/index.ts'

const UNSEEN = finding('recovery-key-unseen', 'secrets', {})
const INDEX_WAIT_MS = 1_000

export class RecoveryKeyCheck {
  /** What the log has told about a key. */
  #read = { id: '', isUnseen: false }

  findings(control: Control): readonly Finding[] {
    const id = presentSecretKey(control)
    return control.keys.has(unseenKeyClaim(id).key) || (this.#read.id === id && this.#read.isUnseen) ? [UNSEEN] : []
  }

  /** Read the log, once for each key. */
  async refresh(control: Control, node: HistorySource): Promise<void> {
    const key = control.secretKeys.get(presentSecretKey(control))
    if (key === undefined || key.id === this.#read.id || node.readableIndex() < key.index) return
    if (!(await node.objects.catchUp(key.index, INDEX_WAIT_MS))) return
    const { History } = await import('../history/history.ts')
    this.#read = { id: key.id, isUnseen: await wasMadeUnseen(key, new History(node)) }
  }
}
