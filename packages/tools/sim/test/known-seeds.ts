/**
 * Seeds that once showed a bug, and seeds with rare events.
 *
 * A seed keeps its meaning only while a simulation makes its random draws in the same order, so each line says what the
 * seed showed.
 */
import type { SimulationName } from '../src/index.ts'

interface Known {
  readonly simulation: SimulationName
  readonly seed: number
  readonly showed: string
}

const known =
  (simulation: SimulationName) =>
  (seed: number, showed: string): Known => ({ simulation, seed, showed })
const raft = known('raft')
const kernel = known('kernel')
const tasks = known('tasks')
const moves = known('moves')

export const REGRESSIONS: readonly Known[] = [
  known('joins')(4600004, 'a plain member refuses a command of the operator, who tries another member'),
  known('lags')(12, 'a voter that has fetched entries is stale until its disk has them'),
  raft(7, 'a truncation that reaches the disk late removes no committed entry'),
  raft(4413, 'the disk of a source is damaged just after a fetch began to read history from it'),
  raft(4474, 'a node that returns with a later term causes an election'),
  kernel(4517, 'a damaged log has an entry below the snapshot that was replaced later'),
  kernel(20001116, 'a restarted leader has not yet applied the removal of a voter'),
  kernel(20004219, 'a candidate begins to fetch history and is elected before the fetch ends'),
  kernel(20001646, 'two removed voters only hear each other'),
  kernel(51000492, 'a node applies its removal and the epochs that drop its tombstone at once, and learns of neither'),
  kernel(41000870, 'a replaced entry removes a command from flight that has another entry'),
  kernel(41000103, 'history of a later term replaces acknowledged entries'),
  kernel(9502835, 'a paused leader of an older term still counts a replaced voter'),
  kernel(7006732, 'a node that follows the log of a member that is no peer is not isolated'),
  kernel(7006681, 'an installed state no longer has the tombstone of a removed member'),
  kernel(4005085, 'a disk is lost while the third voter is being removed'),
  kernel(7, 'a disk is lost while the third voter is replaced by a node that never catches up'),
  kernel(4005136, 'an installed state has a tombstone that is one epoch old'),
  kernel(1001805, 'the power goes while a log opens that was not synced when its process was killed'),
  kernel(900336, 'a pull that is stopped before it begins writes nothing'),
  kernel(40955, 'the next pull replaces the history of an interrupted one while the power goes'),
  kernel(9720, 'an operator asks a member that is behind, and removes one voter too many'),
  kernel(2459, 'the only voter is not isolated although it has applied nothing yet'),
  raft(30000468, 'a transfer requested before the faults end moves leadership afterwards'),
  raft(6001303, 'a new quorum needs the whole log, committed long ago, one entry at a time'),
  raft(1002903, 'a leader leads long before its log is committed, one entry at a time'),
  raft(6114, 'a stopped process learns of the pause before it serves a read by its lease'),
  kernel(13, 'a removed member is told so although its tombstone was dropped'),
  kernel(6223, 'a node that is no longer a voter keeps entries that it knew to be committed before a restart'),
  kernel(9331, 'a damaged voter votes again once its history is complete'),
  kernel(322, 'a node whose disk is damaged while it joins sends its join request again'),
  kernel(3115, 'a disk loses the last write before a restart, which no log can detect'),
  moves(10, 'a voter moves again before it knows that the new addresses of the others are committed'),
  tasks(168, 'a voter with a longer log elects nobody: the cluster needs manual recovery')
]

/** Events that occur in one seed of twenty, so that each test run covers them. */
export const RARE: readonly Known[] = [
  kernel(94, 'two nodes join with a single-use token, and the second is fenced'),
  kernel(56, "a peer tells a voter what it had on disk before it knows of the voter's last start"),
  kernel(44, 'a voter whose disk was emptied joins again under its old key, and is fenced'),
  kernel(36, 'a bit flips on the disk of a node that is down')
]
