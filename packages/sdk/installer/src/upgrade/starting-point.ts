/** Whether a cluster can be upgraded while it runs. `upgrade run` and `upgrade status` both ask here. */
import { isOlder, OLDEST_NEIGHBOUR, WAYS_TO_UPGRADE } from '@hivemind/base'
import { isOfPool, type Member } from '../cluster.ts'

type Node = Pick<Member, 'name' | 'version' | 'tags'>

const NAMES_SHOWN = 5

const isAhead = ({ version }: Node): boolean => isOlder(OLDEST_NEIGHBOUR, version)

function namesOf(nodes: readonly Node[]): string {
  const names = nodes.slice(0, NAMES_SHOWN).map(({ name, version }) => `${name} (${version})`)
  return `${names.join(', ')}${nodes.length > NAMES_SHOWN ? ` and ${nodes.length - NAMES_SHOWN} more` : ''}`
}

/**
 * A live upgrade starts from the oldest neighbour: nodes and pool machines run it, and the upgrade to it is finished.
 *
 * @returns why the upgrade to `target` must not go on; null if it may
 */
export async function startingPointRefusal(
  members: readonly Node[],
  target: string,
  readProblems: () => Promise<ReadonlyArray<{ readonly type: string }>>
): Promise<string | null> {
  if (!isOlder(OLDEST_NEIGHBOUR, target)) return null
  const old = members.filter(({ version }) => isOlder(version, OLDEST_NEIGHBOUR))
  if (old.length > 0) {
    const found = [...Map.groupBy(old, one => (isOfPool(one) ? 'pool machines' : 'nodes'))]
      .map(([kind, nodes]) => `the ${kind} ${namesOf(nodes)}`)
      .join(' and ')
    const isLeftBehind = members.filter(isAhead).length >= old.length
    const shortcut = isLeftBehind ? `install ${target} there by hand, or use hivemind node remove; otherwise ` : ''
    return `${found} cannot run beside ${target}: ${shortcut}${WAYS_TO_UPGRADE}`
  }
  // Once a node runs a later release, the problem is about the upgrade to that one.
  if (members.some(isAhead)) return null
  const isUnfinished = (await readProblems()).some(({ type }) => type === 'upgrade-unfinished')
  return isUnfinished ? `the upgrade to ${OLDEST_NEIGHBOUR} is not finished; run hivemind upgrade finish first` : null
}
