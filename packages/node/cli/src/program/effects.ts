/**
 * What each shipped command does to a cluster: whether it needs current state, and whether a second run is harmless.
 *
 * A command that is not listed gets the safe treatment. It fails on a node that is behind, and is never advised to be
 * repeated after an unknown outcome. A test demands that every shipped command which changes something is listed.
 */
import type { AnyCommand } from '@hivemind/command'

export interface Effect {
  /** Whether its agent must first catch up with the leader. */
  readonly needsCurrentState: boolean
  /** Whether a second run with the same arguments changes nothing more, or is refused. */
  readonly isRepeatable: boolean
  /** For any other command: the words of one that shows its outcome. */
  readonly check?: readonly string[] | undefined
}

const names = (list: string): ReadonlySet<string> => new Set(list.trim().split(/,\s+/))

/** They only read a cluster, or do not use one. So does every command that supports `--watch`, or sets `reads`. */
const READING = names(`
  app check, app env list, app forward, app logs, auth can, auth whoami, backup inspect, backup save, broadcast watch,
  completion, context add, context list, context remove, context use, debug bundle, dns check, dns export, dns query,
  doctor, export, help, lab app, lab down, lab fleet, lab up, lab vm, lab web, log export, log search, log show,
  log tail, process configuration, process logs, role dev, role doctor, role scaffold, role test, route record,
  shadow report, state export, task wait, ui, version, vm export`)

/**
 * They decide nothing from the state of their agent, and most must work without a quorum. So does every command that
 * sets `isLocal`.
 */
const WITHOUT_CURRENT_STATE = names(`
  agent https, agent stop, app exec, auth login, auth logout, backup verify, broadcast, cp transfer, debug log-level,
  debug trace, dns resync, log append, notice test, role ask, role restart, route replay, secret unlock,
  service deregister, service register, setup, upgrade run, vm console, vm exec, volume confirm`)

/** They state the wanted result, or create or remove an object with a given name. */
export const REPEATABLE = names(`
  access-token revoke, address add, address remove, agent https, agent reset, agent run, agent start, agent stop,
  app cancel, app cp, app env, app promote, app remove, app scale, app start, app stop, apply, auth login, auth logout,
  auth provider, backup enable, backup repair, backup restore, backup resume, backup verify, certificate add,
  certificate import, certificate remove, config set, config unset, cp add, cp remove, cp replace, cron add, cron pause,
  cron remove, cron resume, debug log-level, debug trace, dns delete, dns import, dns resync, dns set,
  event-type remove, fleet delete, image import, image pull, image remove, init, join, join-request approve,
  join-request deny, join-token revoke, key claim, key release, kind define, kind remove, leave, network add,
  network remove, node drain, node remove, node rename, node start, node stop, node tag, package add, person change,
  person remove, plan, pool add, pool change, pool remove, problems mute, problems unmute, process remove,
  process reset, process start, process stop, process update, recover apply, recover inspect, recover plan,
  resource change, resource create, resource remove, role disable, role enable, role move, route add, route change,
  route lift-limits, route purge, route remove, scale announce, scale pause, scale resume, scale withdraw,
  secret remove, secret set, secret unlock, service deregister, service register, setup, shadow stop, state import,
  task cancel, upgrade finish, upgrade run, user add, user disable, user enable, user group, user import, user key,
  user quota, user remove, vm adopt, vm define, vm deprovision, vm discard, vm shutdown, vm snapshot,
  vm snapshot-remove, vm start, vm stop, vm undefine, volume adopt, volume confirm, volume define, volume discard,
  volume remove`)

/**
 * A second run does the work again, undoes the first one, or cannot show a secret again. Each has the command that
 * shows its outcome, if there is one. `$1` stands for the first operand.
 */
export const NOT_REPEATABLE: Readonly<Record<string, string | null>> = {
  'access-token create': 'access-token list',
  'address move': 'address show $1',
  'app backup': 'backup list',
  'app exec': null,
  'app restart': 'app history $1',
  'app restore': 'app show $1',
  'app rollback': 'app history $1',
  'app run': 'app runs $1',
  'app trigger': 'app runs $1',
  broadcast: null,
  'certificate renew': 'certificate show $1',
  'cp transfer': 'cp peers',
  'cron run': 'cron history $1',
  'epoch bump': 'epoch history',
  'fleet create': 'fleet list',
  'join-token create': 'join-token list',
  'log append': 'log tail',
  'node add': 'process list',
  'notice test': null,
  'person add': 'person list',
  'person link': 'person list',
  'pool refresh': 'pool show $1',
  'process add': 'process list',
  'process restart': 'process show $1',
  'role ask': null,
  'role restart': 'role show $1',
  'role seek': 'role show $1',
  'role update': 'role show $1',
  'route calibrate': 'route show $1',
  'route replay': null,
  'secret rotate': 'secret list',
  'shadow start': 'shadow list',
  'task retry': 'task show $1',
  'task run': 'task list --all',
  'user reset': 'user show $1',
  'vm console': null,
  'vm exec': null,
  'vm fence': 'vm nodes',
  'vm import': 'vm list',
  'vm migrate': 'vm list',
  'vm provision': 'vm list',
  'vm reboot': 'vm list',
  'vm restore': 'vm show $1',
  'vm restore-backup': 'vm show $1',
  'volume migrate': 'volume show $1',
  'volume promote': 'volume show $1',
  'volume restore': 'volume list'
}

export function onlyReads({ name, reads, watches, isOfTeam }: AnyCommand, [first]: readonly string[] = []): boolean {
  if (reads === true || watches === true) return true
  return isOfTeam !== true && (READING.has(name) || READING.has(`${name} ${first}`))
}

export function effectOf(command: AnyCommand, operands: readonly string[]): Effect {
  const { name, isLocal, isOfTeam } = command
  if (onlyReads(command, operands)) return { needsCurrentState: false, isRepeatable: true }
  // Only the role knows whether an ask needs a quorum, so its own process catches up.
  if (isOfTeam === true) return { needsCurrentState: false, isRepeatable: false }
  return {
    needsCurrentState: isLocal !== true && !WITHOUT_CURRENT_STATE.has(name),
    isRepeatable: REPEATABLE.has(name),
    check: NOT_REPEATABLE[name]?.split(' ').map(word => (word === '$1' ? (operands[0] ?? '') : word))
  }
}
