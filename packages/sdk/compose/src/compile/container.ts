/** How the program of a service runs: its command, health check, restarts, limits and rights. */
import { posix } from 'node:path'
import { readSelector } from '@hivemind/base'
import {
  type ContainerSpec,
  containerSpec,
  fillProgram,
  PROGRAM_FIELDS,
  type PrivatePrograms,
  type ProgramField,
  type ProgramTemplate,
  programOf,
  programReferences,
  type ServiceTemplates,
  serviceRights,
  splitWords,
  type Template
} from '@hivemind/contracts'
import type * as z from 'zod'
import { firstGiven, present, type Value } from './value.ts'

const { shape } = containerSpec
const health = shape.healthCheck.unwrap().shape
const sizes = containerSpec.pick({ memoryMiB: true, shmMiB: true, diskMiB: true })

export function compileContainer(service: Value, isJob: boolean): Partial<ContainerSpec> {
  const text = (key: string, schema: z.ZodType): unknown =>
    service.get(key).checked(schema, service.get(key).text() || undefined)
  const entrypoint = wordsOf(service.get('entrypoint'))
  return {
    // An empty entry point is kept, because it removes that of the image.
    ...(entrypoint === undefined ? {} : { entrypoint }),
    ...present({
      command: wordsOf(service.get('command')),
      runAs: text('user', shape.runAs),
      workdir: text('working_dir', shape.workdir),
      stopSignal: signalOf(service.get('stop_signal')),
      stopSeconds: stopSecondsOf(service.get('stop_grace_period')),
      restartPolicy: restartOf(service, isJob),
      healthCheck: healthCheckOf(service.get('healthcheck')),
      nodeTags: constraintsOf(service.get('deploy').get('placement').get('constraints')),
      hostname: text('hostname', shape.hostname),
      extraHosts: extraHostsOf(service.get('extra_hosts')),
      readOnly: service.get('read_only').flag() || undefined,
      capDrop: service.get('cap_drop').checked(shape.capDrop, capabilitiesOf(service.get('cap_drop'))),
      ...limitsOf(service)
    })
  }
}

function wordsOf(value: Value): string[] | undefined {
  return value.checked(shape.command, value.kind === 'list' ? value.texts() : value.parsed(splitWords))
}

/** The signals of Linux. Node lists those of this computer, which may be a Mac. */
const SIGNALS = `HUP INT QUIT ILL TRAP ABRT IOT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM CHLD STKFLT CONT STOP TSTP
  TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO POLL PWR SYS`.split(/\s+/)

function signalOf(value: Value): string | undefined {
  const name = value.text()?.toUpperCase().replace(/^SIG/, '')
  const isKnown =
    name === undefined ||
    SIGNALS.includes(name) ||
    /^(RTMIN(\+[12]?\d)?|RTMAX(-[12]?\d)?|[1-9]|[1-5]\d|6[0-4])$/.test(name)
  return isKnown ? value.text() : value.reject('expected a signal such as SIGQUIT')
}

function stopSecondsOf(value: Value): number | undefined {
  const seconds = value.seconds()
  if (seconds !== undefined && seconds < 1) value.note('a program always gets at least one second to exit')
  return value.checked(shape.stopSeconds, seconds === undefined ? undefined : Math.max(1, Math.ceil(seconds)))
}

const RESTARTS = { no: 'no', 'on-failure': 'on-failure', always: 'always', 'unless-stopped': 'always' }
/** Under `deploy.restart_policy`, Compose also accepts the values of `restart`. */
const SWARM_RESTARTS = { none: 'no', any: 'always', ...RESTARTS }

const conditionOf = (service: Value): Value => service.get('deploy').get('restart_policy').get('condition')

export function namesOnFailure(service: Value): boolean {
  const value = [conditionOf(service), service.get('restart')].find(({ isGiven }) => isGiven)
  return value?.kind === 'scalar' && value.text()?.startsWith('on-failure') === true
}

function restartOf(service: Value, isJob: boolean): string | undefined {
  const condition = conditionOf(service)
  const value = firstGiven(condition, service.get('restart'))
  const isCounted = /^on-failure:\d+$/.test(value.text() ?? '')
  if (isCounted) value.ignore('the retry count is not used: restarts continue, with a backoff of 1 to 60 seconds')
  const policy = isCounted ? 'on-failure' : value.choice(value === condition ? SWARM_RESTARTS : RESTARTS)
  if (isJob && policy !== undefined && policy !== 'no') value.ignore('not used: a job runs once')
  return isJob ? 'no' : policy
}

/** A value of 0 is left out, because Docker then takes the value of the image. */
function healthCheckOf(check: Value): object | undefined {
  const time = (key: string, schema: z.ZodType): unknown =>
    check.get(key).checked(schema, check.get(key).seconds() || undefined)
  const interval = check.get('interval').seconds() || undefined
  if (interval !== undefined && interval < 1) check.get('interval').note('the check runs once a second')
  const command = testOf(check.get('test'))
  const fields = present({
    command,
    intervalSeconds: check.get('interval').checked(health.intervalSeconds, interval && Math.max(1, interval)),
    timeoutSeconds: time('timeout', health.timeoutSeconds),
    retries: check.get('retries').checked(health.retries, check.get('retries').number() || undefined),
    startSeconds: time('start_period', health.startSeconds)
  })
  if (check.get('disable').flag() === true || command?.length === 0) return { command: [] }
  return Object.keys(fields).length === 0 ? undefined : fields
}

const SHELL = ['/bin/sh', '-c']

function testOf(test: Value): readonly string[] | undefined {
  const [form, ...words] = test.kind === 'list' ? test.texts() : test.isGiven ? ['CMD-SHELL', test.text() ?? ''] : []
  if (form === undefined) return undefined
  if (form === 'NONE') return []
  if (!['CMD', 'CMD-SHELL'].includes(form) || words.length === 0)
    return test.reject('expected a shell command, or a list of CMD or CMD-SHELL and a command')
  return test.checked(health.command, form === 'CMD' ? words : [...SHELL, ...words])
}

const templateOf = (value: Value): Template => value.scalar()?.template ?? [value.text() ?? '']

function programTemplate(service: Value, field: ProgramField, count: number): ProgramTemplate {
  const value = field === 'healthCheck' ? service.get('healthcheck').get('test') : service.get(field)
  const words = value.oneOrMore().map(templateOf)
  if (field !== 'healthCheck') return value.kind === 'list' ? { words } : { text: templateOf(value) }
  const own = value.kind === 'list' ? words.slice(1) : words
  return { words: count === own.length ? own : [...SHELL.map(word => [word]), ...own] }
}

/** The programs of a compiled container that have variables. They go into the private part. */
export function compilePrograms(
  service: Value,
  container: Partial<ContainerSpec>
): { readonly programs: PrivatePrograms; readonly templates: NonNullable<ServiceTemplates['programs']> } | undefined {
  const found = PROGRAM_FIELDS.flatMap(field => {
    const count = programOf(container, field)?.length ?? 0
    if (field === 'healthCheck' ? count === 0 : service.get(field).kind === 'mapping') return []
    const template = programTemplate(service, field, count)
    if (programReferences(template).length === 0) return []
    const program = service
      .get(field === 'healthCheck' ? 'healthcheck' : field)
      .attempt(() => fillProgram(template, { stored: () => undefined, onUnset() {} }))
    return program === undefined ? [] : [{ field, template, program }]
  })
  if (found.length === 0) return undefined
  return {
    programs: Object.fromEntries(found.map(({ field, program }) => [field, program])),
    templates: Object.fromEntries(found.map(({ field, template }) => [field, template]))
  }
}

function limitsOf(service: Value): object {
  const resources = service.get('deploy').get('resources')
  // Reading the mapping makes `other-keys.ts` remark on each of its keys, instead of refusing it as a whole.
  resources.get('reservations')
  const cpus = firstGiven(resources.get('limits').get('cpus'), service.get('cpus'))
  const count = cpus.number() || undefined
  const size = (value: Value, field: keyof typeof sizes.shape): object =>
    value.checked(sizes, present({ [field]: value.mebibytes() || undefined })) ?? {}
  return {
    cpus: cpus.checked(shape.cpus, count && Math.ceil(count)),
    ...size(firstGiven(resources.get('limits').get('memory'), service.get('mem_limit')), 'memoryMiB'),
    ...size(service.get('shm_size'), 'shmMiB'),
    ...size(service.get('storage_opt').get('size'), 'diskMiB')
  }
}

/** Turn Swarm's constraints on node labels into a selector of node tags. */
function constraintsOf(list: Value): string | undefined {
  const conditions = list.items().flatMap(item => {
    const text = item.text()?.replace(/\s/g, '') ?? ''
    if (text === 'node.platform.os==linux') return item.ignore('not used: all nodes run Linux') ?? []
    const condition = text.replace(/^node\.labels\./, '').replace('==', '=')
    if (/^(node|engine)\./.test(condition) || 'code' in readSelector(condition))
      return item.reject('expected a node tag, as in node.labels.zone == ams; "hivemind node tag" sets one') ?? []
    return [condition]
  })
  return list.checked(shape.nodeTags, [...new Set(conditions)].join(',') || undefined)
}

function extraHostsOf(hosts: Value): unknown {
  return hosts.checked(
    shape.extraHosts,
    hosts.entries().flatMap(([name, value]) =>
      value.oneOrMore().flatMap(one => {
        const address = one.text()?.replace(/^\[(.*)\]$/, '$1')
        if (address === 'host-gateway') return [] // `runtime.ts` compiles this entry.
        return one.checked(shape.extraHosts, [{ name, address }]) ?? []
      })
    )
  )
}

const capabilitiesOf = (list: Value): readonly string[] => [
  ...new Set(list.texts().map(name => name.toUpperCase().replace(/^CAP_/, '')))
]

/** The privileges, capabilities and devices of a service. `mounts.ts` adds the paths of the node. */
export function compileRights(service: Value): Record<string, unknown> {
  const privileged = service.get('privileged')
  const added = service.get('cap_add')
  const devices = service.get('devices')
  const rights = present({
    privileged: privileged.flag() || undefined,
    capAdd: added.checked(serviceRights.shape.capAdd, capabilitiesOf(added)),
    devices: devices.checked(serviceRights.shape.devices, [
      ...new Map(
        devices
          .items()
          .flatMap(deviceOf)
          .map(device => [device.path, device])
      ).values()
    ])
  })
  for (const [field, value] of Object.entries({ privileged, capAdd: added, devices }))
    if (field in rights) value.note('only an admin may apply this')
  return rights
}

function deviceOf(item: Value): ReadonlyArray<{ source: string; path: string }> {
  const parts =
    item.kind === 'mapping'
      ? ['source', 'target', 'permissions'].map(key => item.get(key).text())
      : (item.text()?.split(':') ?? [])
  const [source = '', target, permissions] = /^[rwm]+$/.test(parts[1] ?? '') ? [parts[0], undefined, parts[1]] : parts
  if (!source.startsWith('/dev/')) return item.reject('expected a device file such as /dev/net/tun') ?? []
  if (permissions !== undefined && !(permissions.includes('r') && permissions.includes('w')))
    return item.reject('devices are always passed read-write; remove its permissions') ?? []
  return [{ source: posix.resolve(source), path: posix.resolve('/', target ?? source) }]
}
