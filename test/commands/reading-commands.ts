/** The commands that read a cluster. A new command is among them unless its definition or this file says otherwise. */
import type { AnyCommand } from '@hivemind/command'
import { loadAll } from '../../packages/node/cli/src/program/catalogue.ts'

/** Commands, or their first words, that do not read a cluster, although their definitions do not show it. */
const OTHERS: ReadonlySet<string> = new Set([
  // They work on this machine, or on others by ssh.
  'agent',
  'completion',
  'context',
  'help',
  'lab',
  'setup',
  'auth login',
  'auth logout',
  'backup inspect',
  'role scaffold',
  'role test',
  'role dev',
  'app check',
  // They change something, or run a program.
  'app backup',
  'app exec',
  'app run',
  'backup verify',
  'dns resync',
  'role ask',
  'route replay',
  'secret unlock',
  'service register',
  'service deregister',
  'cp transfer',
  'person link',
  'vm console',
  'vm exec',
  // They go on until they are stopped.
  'app forward',
  'broadcast',
  'route record',
  'ui'
])

const reads = ({ name, isLocal, options }: AnyCommand): boolean =>
  isLocal !== true &&
  !['reason', 'yes', 'dry-run'].some(option => option in options) &&
  !OTHERS.has(name) &&
  !OTHERS.has(name.split(' ')[0] ?? '')

export const readingCommands = async (): Promise<readonly AnyCommand[]> => (await loadAll()).filter(reads)
