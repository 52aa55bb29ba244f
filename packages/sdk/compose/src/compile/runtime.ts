/** What the kernel gives the program of a service: its streams, groups, limits and settings. */
import {
  adminOptionsOf,
  isSafeSysctl,
  JOURNAL_TAG,
  type RuntimeOptions,
  runtimeOptions,
  ULIMITS,
  UNLIMITED
} from '@hivemind/contracts'
import { namesOnFailure } from './container.ts'
import { firstGiven, present, type Value } from './value.ts'

const { shape } = runtimeOptions

export type NetworkOptions = Pick<RuntimeOptions, 'hostNetwork' | 'networkOf' | 'aliasNetworks' | 'networkNames'>

export function compileRuntime(service: Value, network: NetworkOptions): RuntimeOptions {
  const limits = service.get('deploy').get('resources').get('limits')
  const flag = (key: string): true | undefined => service.get(key).flag() || undefined
  const dns = service.get('dns')
  const groups = service.get('group_add')
  const options: RuntimeOptions = present({
    tty: flag('tty'),
    stdinOpen: flag('stdin_open'),
    init: flag('init'),
    mayFinish: namesOnFailure(service) || undefined,
    journald: journaldOf(service.get('logging')),
    ...securityOptionsOf(service.get('security_opt')),
    cpuLimit: fractionOf(firstGiven(limits.get('cpus'), service.get('cpus'))),
    ulimits: ulimitsOf(service.get('ulimits')),
    pidsLimit: pidsLimitOf(firstGiven(limits.get('pids'), service.get('pids_limit'))),
    sysctls: sysctlsOf(service.get('sysctls'), network),
    dns: dns.checked(
      shape.dns,
      dns.oneOrMore().flatMap(one => one.text() || [])
    ),
    gatewayHosts: gatewayHostsOf(service.get('extra_hosts')),
    groupAdd: groups.checked(shape.groupAdd, [...new Set(groups.texts())]),
    ...network
  })
  for (const option of adminOptionsOf(options)) service.note(`it uses ${option}, which only an admin may apply`)
  return options
}

/** Release 0.1.2 took any `logging` with a note, so nothing in it is refused. */
function journaldOf(logging: Value): RuntimeOptions['journald'] {
  if (!logging.isGiven) return undefined
  logging.settle()
  const textOf = (value: Value): string => (value.kind === 'scalar' ? (value.text() ?? '') : '')
  if (logging.kind !== 'mapping' || textOf(logging.get('driver')) !== 'journald')
    return logging.ignore('not used: "hivemind app logs" shows what a service prints, and the only driver is journald')
  const options = logging.get('options')
  const journald: RuntimeOptions['journald'] = {}
  for (const [name, value] of options.kind === 'mapping' ? options.entries() : []) {
    if (name === 'tag' && JOURNAL_TAG.test(textOf(value))) journald.tag = textOf(value)
    else value.ignore('not used: the only option is "tag", as one word without a template')
  }
  return journald
}

/** A CPU limit that is no whole number. The kernel has no smaller quota than a hundredth. */
function fractionOf(cpus: Value): number | undefined {
  const count = cpus.number() ?? 0
  return count % 1 > 0 ? cpus.checked(shape.cpuLimit, Math.max(count, 0.01)) : undefined
}

const pidsLimitOf = (value: Value): number | undefined =>
  value.checked(shape.pidsLimit, Math.max(value.number() ?? 0, UNLIMITED) || undefined)

const merged = (parts: ReadonlyArray<object | undefined>): object | undefined =>
  parts.length === 0 ? undefined : Object.assign({}, ...parts)

function ulimitsOf(ulimits: Value): object | undefined {
  return merged(
    ulimits.entries().map(([name, value]) => {
      if (!ULIMITS.some(known => known === name)) return value.reject(`expected one of ${ULIMITS.join(', ')}`)
      const [soft, hard] = ['soft', 'hard'].map(key => (value.kind === 'mapping' ? value.get(key) : value).number())
      if (soft === undefined || hard === undefined) return value.reject('expected a number, or "soft" and "hard"')
      return value.checked(shape.ulimits, { [name]: { soft, hard } })
    })
  )
}

function sysctlsOf(sysctls: Value, { hostNetwork }: NetworkOptions): object | undefined {
  return merged(
    sysctls.entries().map(([name, value]) => {
      if (!isSafeSysctl(name)) return value.reject('this setting is not limited to the container; set it on the nodes')
      if (hostNetwork && name.startsWith('net.'))
        return value.reject('with "network_mode: host" this would change the node; set it there')
      return value.checked(shape.sysctls, { [name]: value.text() ?? '' })
    })
  )
}

function gatewayHostsOf(hosts: Value): readonly string[] | undefined {
  const found = hosts.entries().filter(([, value]) => value.oneOrMore().some(one => one.text() === 'host-gateway'))
  for (const [, value] of found)
    value.note('this refers to the node that runs each replica, which may be any hypervisor')
  return hosts.checked(
    shape.gatewayHosts,
    found.map(([name]) => name)
  )
}

function securityOptionsOf(list: Value): RuntimeOptions {
  const options: RuntimeOptions = {}
  for (const item of list.items()) {
    const text = item.text()?.replace('=', ':') ?? ''
    if (/^no-new-privileges(:true|:false)?$/.test(text)) options.noNewPrivileges = !text.endsWith('false') || undefined
    else if (text === 'seccomp:unconfined') options.unconfined = true
    else if (text === 'apparmor:unconfined') options.noAppArmor = true
    else if (text === 'label:disable') item.ignore('not needed: containers get no SELinux label')
    else
      item.reject(
        'custom profiles are not supported; expected no-new-privileges, seccomp:unconfined or apparmor:unconfined'
      )
  }
  return options
}
