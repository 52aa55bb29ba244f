/** The types of problems of nginx itself, as opposed to those of its routes and their instances. Pure. */
import { defineProblem, hivemind, type Severity, type Step, step } from '@hivemind/role'

/** After its boot, a drained balancer reaches nothing for some seconds. Others have its clients then. */
export interface Relief {
  readonly isRelieved?: boolean | undefined
}

export interface Crashes {
  /** In the words of the master, such as `exited on signal 11`. */
  readonly how: string
  /** The file of nginx or of a library that was installed within a day. */
  readonly changed: string | null
}

const CONTENTS = { 'temp/body': 'uploads', 'temp/proxy': 'large answers', cache: 'its cache' } as const
export type Folder = keyof typeof CONTENTS

/** `error` is the text of strerror(3). */
export interface WriteFailure {
  readonly folder: Folder
  readonly path: string
  readonly error: string
}

/** The limit that a worker has reached. */
export interface Exhaustion {
  readonly what: 'open files' | 'connections'
  readonly limit: number
}

/** Problems of several nodes are shown as one, with the paths and the pid of one of them. */
export interface Place {
  readonly node: string
}

export const criticalIf = (condition: boolean): Severity => (condition ? 'critical' : 'warning')

const UNLESS_RELIEVED = {
  rule: 'warning on a drained node, otherwise critical',
  of: ({ isRelieved }: Relief) => criticalIf(!isRelieved)
}

export const NGINX_OUTPUT = step('For the output of nginx: ', hivemind`role logs nginx`)

export const PORT_ADVICE: readonly Step[] = [
  step('Stop the program that is using the port (', ['ss', '-ltnp'], ' shows it),'),
  step('or correct the settings: ', hivemind`role show nginx`)
]

const FILTER_ADVICE: readonly Step[] = [
  step('On that node, see what is using the port (', ['ss', '-ltnp'], ')'),
  step('and what filters it (', ['nft', 'list', 'ruleset'], ').')
]

const REPAIR_ADVICE = step(
  'Repair the packages of that node (',
  ['apt-get', 'install', '--fix-broken'],
  ', or --reinstall).'
)

/** What nginx, its Lua and the dynamic linker say about a file that is missing or does not fit. */
const BROKEN_PACKAGE = /dlopen\(\)|shared libraries|\bmodule ["']|\bENOENT\b/
const CRASH = /\bexited on signal\b/
const KILLED = /\bsignal 9$/

/** Installing the same version again would bring the same crash. */
const DOWNGRADE_ADVICE: readonly Step[] = [
  step(
    'On that node, find the update and the previous version (',
    ['tail', '-n', '30', '/var/log/apt/history.log'],
    '),'
  ),
  step('and go back to that version: ', ['apt-get', 'install', '--allow-downgrades', 'PACKAGE=VERSION'], '.')
]

function crashAdvice({ how, changed }: Crashes): readonly Step[] {
  if (KILLED.test(how))
    return [step('The kernel kills processes when memory runs out. On that node, see ', ['dmesg'], '.')]
  return changed === null
    ? [
        step(
          'On that node, find the library in which the workers crash (',
          ['dmesg'],
          '), and install another version of it.'
        )
      ]
    : [...DOWNGRADE_ADVICE, step('The balancer then switches to it automatically.')]
}

/** @param owner - the account of the workers; null if it is that of the agent */
function writeAdvice({ path, error }: WriteFailure, node: string, owner: string | null): Step {
  if (/^(No space|Disk quota)/.test(error))
    return step(`On ${node}, free space on that disk (`, ['df', '-h', path], ').')
  if (!/^(Permission denied|No such file)/.test(error))
    return step(`On ${node}, repair that file system (`, ['findmnt', '--target', path], ').')
  return step(`On ${node}, restore the workers' ownership of the folder: `, [
    'install',
    '-d',
    '-m',
    '700',
    ...(owner === null ? [] : ['-o', owner]),
    path
  ])
}

/** Twice `worker_connections`, since each connection may also have a file. */
const FILES_ADVISED = 16_384

const fileAdvice = (node: string, master: number): readonly Step[] => [
  step(`On ${node}, raise the limit (`, ['prlimit', `--nofile=${FILES_ADVISED}`, '--pid', String(master)], '),'),
  step('and start new workers (', ['kill', '-HUP', String(master)], ').'),
  step("To make this permanent, raise LimitNOFILE of the agent's service.")
]

export const PROGRAM_TYPES = {
  'not-listening': defineProblem({
    about: ['role'],
    severity: UNLESS_RELIEVED,
    impact: 'outage',
    meaning: 'Routes are configured, but nginx cannot start because its port or address is unavailable.',
    advice: 'Stop the program that is using the port, or correct the settings.',
    cause: ({ why }: Relief & { why: string }) => `the balancer serves no routes, because nginx is not running: ${why}`,
    remedy: () => PORT_ADVICE
  }),

  'not-answering': defineProblem({
    about: ['role'],
    severity: UNLESS_RELIEVED,
    meaning:
      'Routes are configured, but nginx [does not answer](routes.md#how-a-balancer-checks-itself) on one of its ' +
      'ports.',
    advice: "Check the node's firewall and addresses, and read `role logs`.",
    cause: ({ why }: Relief & { why: string }) => why,
    remedy: ({ why }) => [...(BROKEN_PACKAGE.test(why) ? [REPAIR_ADVICE] : FILTER_ADVICE), NGINX_OUTPUT]
  }),

  'nginx-outdated': defineProblem({
    about: ['role'],
    severity: 'warning',
    impact: 'aside',
    meaning: 'The installed nginx does not work, so [the old one](routes.md#updates-of-nginx) is still serving.',
    advice:
      'Before the node reboots, repair its packages, or go back to the previous version of the package that ' +
      'crashes.',
    cause: (why: string) => `the old nginx is still serving: ${why}`,
    remedy: why => [
      ...(CRASH.test(why) ? DOWNGRADE_ADVICE : [REPAIR_ADVICE]),
      step('Do so before the node reboots. The balancer tries again within a minute.'),
      NGINX_OUTPUT
    ]
  }),

  'workers-crash': defineProblem({
    about: ['role'],
    severity: UNLESS_RELIEVED,
    impact: 'outage',
    meaning: 'nginx workers have crashed three times within a minute, or cannot start.',
    advice: 'If a package was updated, go back to its previous version.',
    afterMs: 0, // It must be listed before the failures that follow from it.
    cause: ({ how, changed }: Crashes & Relief) =>
      'nginx workers keep crashing' +
      `${changed === null || KILLED.test(how) ? '' : ` after an update of ${changed}`}: worker process ${how}`,
    remedy: crashes => [...crashAdvice(crashes), NGINX_OUTPUT]
  }),

  'workers-full': defineProblem({
    about: ['role'],
    severity: UNLESS_RELIEVED,
    impact: 'outage',
    meaning: 'Requests fail while an nginx worker is at its open file or connection limit.',
    advice: 'Raise the open file limit. For more connections, add balancers or cores.',
    afterMs: 0, // It must be listed before the failures that follow from it.
    cause: ({ what, limit }: Exhaustion & Place & Relief & { master: number }) =>
      `nginx fails requests, because a worker has reached its limit of ${limit} ${what}`,
    remedy: ({ what, node, master }) =>
      what === 'open files'
        ? fileAdvice(node, master)
        : [
            step(`On ${node}, see what is using the connections (`, ['ss', '-tn'], ').'),
            step('Each core has a worker, so add cores, or another balancer: ', hivemind`node add NODE --role nginx`)
          ]
  }),

  'cannot-write': defineProblem({
    about: ['role'],
    severity: UNLESS_RELIEVED,
    meaning: 'nginx workers cannot write uploads, large responses or the cache to the disk.',
    advice: 'Free disk space, or restore the folder shown in the problem.',
    cause: ({ folder, path, error }: WriteFailure & Place & Relief & { owner: string | null }) =>
      `nginx cannot write ${CONTENTS[folder]}: ${error}, in ${path}`,
    remedy: failure => [writeAdvice(failure, failure.node, failure.owner)]
  })
}
