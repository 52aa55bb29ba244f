/**
 * What an operator may write directly in the kinds of shipped roles, and not through a role's commands. Pure.
 *
 * This is a list of what is allowed, so a new kind or field needs an admin until it is added here. Add only what
 * people decide, and never what a role records: roles and nodes believe their own records.
 */

/**
 * - `change`: set the listed fields, the name, the unique keys and the tags of a resource that exists.
 * - `choose-id`: give a new resource its ID, instead of getting a random one.
 * - `reparent`: give a resource that exists another parent.
 */
export type Operation = 'create' | 'change' | 'remove' | 'choose-id' | 'reparent'

export interface OperatorRights {
  readonly operations: readonly Operation[]
  /** The fields of the definition, each with everything below it. */
  readonly fields: readonly string[]
  /** Whether the role must agree to a removal too, because something may still use the resource. */
  readonly checksRemoval?: true
  /** Whether the role's check protects the same without the other resources, of which there can be very many. */
  readonly checksAlone?: true
  /** Whether the role also checks what the roles of a team write. */
  readonly checksRoles?: true
}

const NONE: OperatorRights = { operations: [], fields: [] }
const ALL: readonly Operation[] = ['create', 'change', 'remove', 'choose-id', 'reparent']

const RIGHTS: ReadonlyMap<string, OperatorRights> = new Map(
  Object.entries<OperatorRights>({
    address: { operations: ALL, fields: ['ip', 'prefix', 'interface', 'nodes', 'check', 'provider'] },
    certificate: { operations: ALL, fields: ['names'] },
    'dns-record': { operations: ALL, fields: ['name', 'type', 'values', 'ttlSeconds'], checksAlone: true },
    'hivemind-shadow': {
      operations: ALL,
      fields: [
        'route',
        'to',
        'instances',
        'isolated',
        'percent',
        'perSecond',
        'answers',
        'ignorePaths',
        'ignoreFields',
        'headers',
        'until'
      ]
    },
    image: { operations: ['change', 'remove'], fields: [], checksRemoval: true },
    // Nodes name the devices of a network after its ID.
    network: {
      operations: ['create', 'change', 'remove'],
      fields: ['subnet', 'vxlan', 'bridge', 'gateway', 'nameServers', 'range', 'encrypted'],
      checksRemoval: true
    },
    pool: {
      operations: ['change', 'remove'],
      fields: [
        'region',
        'size',
        'fallbackSizes',
        'fallbackRegions',
        'sizes',
        'portCheck',
        'bootSeconds',
        'minimum',
        'maximum',
        'spares',
        'scaleBy',
        'cpuPercent',
        'connections',
        'freeLow',
        'freeHigh',
        'idleSeconds',
        'drainSeconds',
        'drainLimitSeconds',
        'price',
        'budget',
        'service',
        'waitMultiplier',
        'ceilingMs',
        'slowSeconds',
        'announcements',
        'paused'
      ]
    },
    route: {
      operations: ALL,
      fields: [
        'host',
        'path',
        'to',
        'sticky',
        'slots',
        'timeoutSeconds',
        'streaming',
        'bodyMiB',
        'maintenance',
        'directives',
        'test',
        'rate',
        'rateBy',
        'burst',
        'cache',
        'https',
        'tls',
        'protocol',
        'allow',
        'auth',
        'clusters',
        'hsts',
        'requestHeaders',
        'responseHeaders',
        'spread',
        'slowPaths',
        'limitsLiftedUntil',
        'limitsLiftedFor',
        'capacity',
        'compress',
        'purges',
        'groups',
        'hold'
      ],
      checksRemoval: true
    },
    user: { operations: ALL, fields: ['keys', 'groups', 'enabled', 'expires', 'quota', 'reason'], checksRoles: true },
    // The ID and the parent say which disks on which node belong to a guest, also those that a removed one has left.
    vm: {
      operations: ['create', 'change', 'remove'],
      fields: [
        'driver',
        'image',
        'cpus',
        'memoryMiB',
        'processor',
        'firmware',
        'disks',
        'networks',
        'aliases',
        'services',
        'ports',
        'volumes',
        'stopSignal',
        'restartPolicy',
        'shmMiB',
        'stopSeconds',
        'backup',
        'standbySeconds',
        'storage',
        'hint',
        'nodeTags',
        'whenLost',
        'wanted',
        'run',
        'force',
        'install',
        'installed'
      ],
      checksRemoval: true
    }
  })
)

export const operatorRightsOf = (kind: string): OperatorRights => RIGHTS.get(kind) ?? NONE
