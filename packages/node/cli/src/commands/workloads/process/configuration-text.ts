/** The configuration of a process as environment variables, JSON or a systemd unit, exactly as its agent starts it. */
import type { Process } from '@hivemind/api'
import { usageError } from '@hivemind/command'

const CONFIGURATION_FORMS = ['env', 'json', 'systemd'] as const
type ConfigurationForm = (typeof CONFIGURATION_FORMS)[number]

/** The configuration of a process as JSON. */
export function configurationOf(process: Process) {
  const { name, node, role, template, instance, managed, endpoints, command, environment, settings, stop, user } =
    process
  return { name, node, role, template, instance, managed, endpoints, command, environment, settings, stop, user }
}

/** One document for each process. */
export function configurationText(processes: readonly Process[], form: Exclude<ConfigurationForm, 'json'>): string {
  return processes.map(form === 'env' ? variables : unit).join('\n')
}

const PLAIN = /^[A-Za-z0-9_./:@%+,=-]+$/

/** Quote a value for the shell when necessary. */
const quoted = (text: string): string => (PLAIN.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`)

const variables = ({ name, environment }: Process): string =>
  [`# ${name}`, ...Object.entries(environment).map(([key, value]) => `${key}=${quoted(value)}`), ''].join('\n')

/** Quote and escape a value. Source: systemd.syntax(7), systemd.service(5). */
const unitQuoted = (text: string): string =>
  `"${text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n').replaceAll('%', '%%')}"`

function unit(process: Process): string {
  const {
    name,
    node,
    role,
    instance,
    environment,
    command,
    managed,
    stop: { signal, ms, kills },
    user
  } = process
  if (!managed) {
    throw usageError(
      `${name} is not managed by the cluster, so there is no command for a unit`,
      'Print its environment instead: -o env.'
    )
  }
  const program = command.map(word => unitQuoted(word).replaceAll('$', '$$$$')).join(' ')
  return [
    `# ${name}.service`,
    '[Unit]',
    `Description=${role} ${instance} of ${node} (hivemind ${name})`,
    'After=network-online.target',
    'Wants=network-online.target',
    '',
    '[Service]',
    ...Object.entries(environment).map(([key, value]) => `Environment=${unitQuoted(`${key}=${value}`)}`),
    ...(user === null ? [] : [`User=${user}`]),
    `ExecStart=${program}`,
    'Restart=on-failure',
    'RestartSec=1',
    `KillSignal=${signal}`,
    `TimeoutStopSec=${ms}ms`,
    `SendSIGKILL=${kills ? 'yes' : 'no'}`,
    '',
    '[Install]',
    'WantedBy=multi-user.target',
    ''
  ].join('\n')
}
