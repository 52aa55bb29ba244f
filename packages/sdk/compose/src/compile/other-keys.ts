/** The keys of the Compose specification that the compiler does not read: each gets a note, or is refused. Pure. */
import { didYouMean } from '@hivemind/base'
import type { Value } from './value.ts'

/** By the pattern of a mapping, and then by keys that are separated by spaces: the message for those keys. */
type Table = Readonly<Record<string, Readonly<Record<string, string>>>>

const NO_LABELS = 'not used: hivemind ignores labels'
export const OWN_NAME = "not used: in the cluster, its name begins with the application's name"
const NO_SHARES = 'not used: hivemind supports limits, but not shares or reservations'
export const ROLLOUT =
  'not used: new replicas start before the old ones stop, unless update_config.order is ' +
  'stop-first or they write to a volume that is not "concurrent", and a release that fails is rolled back'

const NOTED: Table = {
  '': { version: 'not used; Docker ignores it too' },
  'services.*': {
    'labels label_file annotations': NO_LABELS,
    attach: 'not used: "hivemind app logs" shows what a service prints',
    develop: 'not used: it is for "docker compose watch"',
    'cpu_shares cpu_percent cpu_count blkio_config': NO_SHARES,
    'mem_reservation mem_swappiness memswap_limit oom_score_adj': NO_SHARES,
    cpuset: 'not used: CPUs differ between nodes; limit CPU time with "cpus"',
    'domainname dns_search dns_opt': 'not used: services find each other by their short names',
    pull_refresh_after: 'not used: "hivemind apply --pull" checks the registry for a new image',
    isolation: 'not used: it is for Windows'
  },
  'services.*.build': {
    no_cache_filter: 'not used: not all builders support it; "no_cache: true" builds all stages again',
    'tags provenance sbom': 'not used: the image goes to the cluster, not to a registry',
    isolation: 'not used: it is for Windows'
  },
  'services.*.healthcheck': { start_interval: 'not used: the check runs twice a second once the port is open' },
  'services.*.ports': { 'name mode app_protocol': 'not used: published ports are routed through the balancers' },
  'services.*.volumes': { consistency: 'not used: it is for Docker Desktop' },
  'services.*.volumes.bind': { 'selinux propagation recursive': 'not used: this is a plain mount' },
  'services.*.volumes.volume': {
    labels: NO_LABELS,
    nocopy: 'not used: an empty volume is filled with the files from the image'
  },
  'services.*.volumes.tmpfs': { mode: 'not used: it applies only to tmpfs mounts' },
  'services.*.networks.*': { 'priority gw_priority': 'not used: networks are ordered by name' },
  'services.*.deploy': {
    labels: NO_LABELS,
    rollback_config: ROLLOUT,
    endpoint_mode: 'not used: a service name resolves to the addresses of its replicas'
  },
  'services.*.deploy.update_config': {
    'parallelism delay failure_action monitor max_failure_ratio':
      'not used: all replicas of a service are updated together, and a release that fails is rolled back'
  },
  'services.*.deploy.resources.reservations': { 'cpus memory': NO_SHARES },
  'services.*.deploy.restart_policy': {
    'delay max_attempts window': 'not used: restarts continue, with a backoff of 1 to 60 seconds'
  },
  'services.*.deploy.placement': { 'preferences max_replicas_per_node': 'not used: replicas are spread over nodes' },
  'networks.*': {
    labels: NO_LABELS,
    'ipam driver_opts attachable': 'not used: the cluster chooses the subnet and the devices',
    'enable_ipv4 enable_ipv6': 'not used: containers have IPv4 addresses only'
  },
  'volumes.*': { name: OWN_NAME, labels: NO_LABELS },
  'secrets.*': { name: OWN_NAME, labels: NO_LABELS },
  'configs.*': { name: OWN_NAME, labels: NO_LABELS }
}

const NO_GPUS = 'there is no GPU runtime; an admin can pass device files under "devices"'
const NO_MODELS = 'these are Docker plugins; run the program as a service with an image'

const REFUSED: Table = {
  '': { models: NO_MODELS },
  'services.*': {
    'pid ipc uts userns_mode cgroup cgroup_parent': 'every container has its own namespaces and control group',
    volumes_from:
      'services share only named volumes; write "volumes: [data:/PATH]" in both services, ' +
      'and "volumes: { data: {} }" at the top of the file',
    external_links: 'join a network of the other application by declaring it "external"',
    mac_address: 'each replica gets its own addresses',
    runtime: 'containers run with runc',
    gpus: NO_GPUS,
    device_cgroup_rules: 'name each device under "devices"',
    'cpu_quota cpu_period cpu_rt_period cpu_rt_runtime': 'limit CPU time with "cpus"',
    oom_kill_disable: 'a program that needs more memory than its limit is killed',
    'pre_start post_start pre_stop': 'hooks are not supported; use a job, or the entry point',
    'provider models': NO_MODELS,
    use_api_socket: 'nodes have no Docker',
    credential_spec: 'it is for Windows'
  },
  'services.*.build': {
    'privileged entitlements ulimits': 'not all builders support this; build the image yourself, and import it'
  },
  'services.*.volumes': { image: 'images cannot be mounted; copy the files in a Dockerfile' },
  'services.*.volumes.volume': { subpath: 'only a whole volume can be mounted; use one for each folder' },
  'services.*.networks.*': {
    'ipv4_address ipv6_address link_local_ips mac_address': 'each replica gets its own addresses; use its name',
    'interface_name driver_opts': 'the cluster chooses the devices of a container'
  },
  'services.*.deploy.resources.reservations': { 'devices generic_resources': NO_GPUS },
  'secrets.*': { 'driver driver_opts template_driver': 'give it a "file" or an "environment"' },
  'configs.*': { template_driver: 'give it a "file" or a "content"' }
}

const messagesBelow = (table: Table, path: string): ReadonlyMap<string, string> =>
  new Map(
    Object.entries(table[path] ?? {}).flatMap(([keys, message]) => keys.split(' ').map(key => [key, message] as const))
  )

/** Suggestions take time, and a file with so many unknown keys is no Compose file. */
const SUGGESTIONS_MAX = 100

/** A misspelt `x-hivemind` is more than an ignored key. */
function noteExtension(value: Value, suggestion: string): void {
  const message = `an extension field, usable only through YAML anchors${suggestion}`
  if (suggestion.includes('x-hivemind')) value.note(message)
  else value.ignore(message)
}

export function remarkOnUnread(root: Value): void {
  let suggestions = 0
  for (const { value, name, path, known } of root.unread()) {
    const notes = messagesBelow(NOTED, path)
    const refusals = messagesBelow(REFUSED, path)
    const note = notes.get(name)
    const refusal = refusals.get(name)
    const suggest = (): string =>
      suggestions++ < SUGGESTIONS_MAX ? didYouMean(name, [...known, ...notes.keys(), ...refusals.keys()]) : ''
    if (name === 'x-hivemind')
      value.reject('this key belongs in a service, a volume, or a mount of the type volume or bind')
    else if (path.includes('x-hivemind')) value.reject(`unknown key; expected ${known.join(', ')}`)
    else if (name.startsWith('x-')) noteExtension(value, suggest())
    else if (note !== undefined) value.ignore(note)
    else if (refusal !== undefined && !value.isGiven) value.ignore('not used, since it is empty')
    else value.reject(refusal ?? `unknown key${suggest()}`)
  }
}
