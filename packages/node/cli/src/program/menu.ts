/** How help and manual arrange the commands: first words in sections, and verbs in the order of use. */

interface Section {
  readonly title: string
  /** Each of these first words gets a line of `hivemind --help`. */
  readonly main: readonly string[]
  /** These share one line. */
  readonly more: readonly string[]
}

/** The most used come first. A test checks that every first word is here, and that the help fits a screen. */
export const SECTIONS: readonly Section[] = [
  {
    title: 'See what is going on',
    main: ['status', 'problems', 'why', 'log', 'ui'],
    more: ['doctor', 'notice', 'consumers', 'event-type', 'debug']
  },
  { title: 'Run applications', main: ['apply', 'plan', 'app', 'volume', 'backup'], more: ['image', 'shadow'] },
  { title: 'Send traffic to them', main: ['route'], more: ['certificate', 'service', 'dns', 'address'] },
  {
    title: 'Build the cluster',
    main: ['setup', 'init', 'join', 'node', 'upgrade'],
    more: [
      'leave',
      'join-token',
      'join-request',
      'cp',
      'agent',
      'member',
      'config',
      'export',
      'inventory',
      'recover',
      'state',
      'epoch'
    ]
  },
  { title: 'Give access', main: ['person'], more: ['access-token', 'auth', 'context', 'secret'] },
  { title: 'Run machines and proxies', main: ['vm', 'pool', 'user'], more: ['network', 'fleet', 'scale', 'package'] },
  {
    title: 'Extend and explore',
    main: ['role', 'lab'],
    more: ['task', 'cron', 'process', 'resource', 'kind', 'key', 'broadcast', 'completion', 'version', 'help']
  }
]

/** What the commands under a first word are for. A word that is a command itself has that command's text. */
export const NOUNS: Readonly<Record<string, string>> = {
  'access-token': 'Manage the access tokens of people and programs.',
  address: 'Manage floating IPs, which fail over to a healthy node.',
  agent: 'Run, start and stop the agent of a data directory.',
  app: 'Inspect and operate applications.',
  auth: 'Sign in to and out of an agent, and see what is allowed.',
  backup: 'Make, list, check and restore backups.',
  certificate: 'Manage TLS certificates for HTTPS.',
  config: 'Manage the settings of the cluster.',
  context: 'Switch between the local cluster and remote ones.',
  cp: 'Manage the control plane, the nodes that vote.',
  cron: 'Schedule actions of roles.',
  debug: 'Inspect an agent, and collect data for a bug report.',
  dns: 'Manage the DNS records of the cluster and query its name server.',
  epoch: 'Show and increase the epoch, which can shut out absent nodes.',
  'event-type': 'Show and remove the event types that roles have declared.',
  fleet: 'List, create and delete individual pool machines.',
  image: 'Manage the images of containers and virtual machines.',
  'join-request': 'Approve or deny nodes that asked to join without a token.',
  'join-token': 'Manage tokens that let nodes join.',
  key: 'Manage unique keys: addresses, ports or names with one holder at a time.',
  kind: 'Manage the schemas of resource kinds.',
  lab: 'Run a test cluster on this machine.',
  log: 'Read and write the replicated log.',
  member: 'Show the health of nodes as this agent measures it.',
  network: 'Manage the networks of guests.',
  node: 'Manage the nodes of the cluster.',
  notice: 'Test the channels for alerts (notices).',
  package: 'Manage the package that is installed on new pool machines.',
  person: 'Manage the people who may use the cluster from anywhere.',
  pool: 'Manage autoscaling pools of cloud machines.',
  process: 'Manage the processes that the cluster runs or watches on its nodes.',
  recover: 'Recover the cluster after the permanent loss of a majority of voters.',
  resource: 'Manage resources: VMs, sites or any other named object in the cluster.',
  role: 'Enable, update and write roles, the programs that do the work.',
  route: 'Route web and TCP traffic to services (ingress).',
  scale: 'Pause, schedule and review the autoscaling of pools.',
  secret: 'Manage secrets that roles read.',
  service: 'List services, and register programs as services.',
  shadow: 'Test a new version with mirrored traffic.',
  state: 'Export and import the applied state, without the log.',
  task: 'Run actions of roles and show their results.',
  upgrade: 'Upgrade the cluster to another release, node by node.',
  user: 'Manage the users of the ssh proxies.',
  vm: 'Manage virtual machines and single containers.',
  volume: 'Manage the persistent volumes of containers.'
}

/** The verbs that come first under a noun. The others follow as they are defined, and `remove` is last. */
const FIRST_VERBS: Readonly<Record<string, string>> = {
  app: 'list show logs env exec run jobs stop start restart scale rollback history promote backup restore check',
  backup: 'enable list verify restore resume',
  dns: 'records query set delete',
  log: 'tail search show',
  node: 'list show drain tag',
  route: 'list show add change test stats purge',
  shadow: 'start report list stop',
  vm: 'list show define start shutdown stop reboot logs console exec migrate snapshot snapshots restore snapshot-remove restore-backup export import',
  volume: 'list show define promote restore'
}
const USUAL_VERBS = 'list show add create'

/** Commands of earlier releases, each with the command that does its job. They work, but no list shows them. */
export const SUPERSEDED: Readonly<Record<string, string>> = {
  'scale status': 'pool list'
}

const WORDS = SECTIONS.flatMap(({ main, more }) => [...main, ...more])

function placeOf(name: string): { readonly word: number; readonly verb: number } {
  const [word = '', verb = ''] = name.split(' ')
  const first = ['', ...(FIRST_VERBS[word] ?? USUAL_VERBS).split(' ')]
  const later = first.length + (verb === 'remove' ? 1 : 0)
  return { word: WORDS.indexOf(word), verb: first.includes(verb) ? first.indexOf(verb) : later }
}

/** Compares the names of two shipped commands. */
export function byUse(one: string, other: string): number {
  const left = placeOf(one)
  const right = placeOf(other)
  return left.word - right.word || left.verb - right.verb
}
