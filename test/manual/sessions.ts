/** The pages that one reader follows on one set of machines, in order. A page says which earlier ones it needs. */

const installed = (...names: readonly string[]): readonly string[] =>
  ['install', ...names].map(name => `docs/how-to/${name}.md`)

export const SESSIONS = {
  core: [['test/manual/examples/members-and-roles.md']],
  cluster: [
    installed(
      'access',
      'console',
      'secrets',
      'monitoring',
      'troubleshooting',
      'upgrades',
      'configuration',
      'nodes',
      'recovery',
      'backups',
      'databases',
      'disk-space'
    ),
    installed('write-a-role', 'roles', 'tasks'),
    installed('events', 'debug-a-role')
  ],
  applications: [
    ['docs/start/tutorial.md', 'docs/how-to/setup.md', 'test/manual/examples/patch-day.md'],
    installed('applications', 'releases', 'logs', 'restores', 'standbys', 'jobs', 'previews', 'fencing')
  ],
  guests: [
    // one-machine.test.ts types the rest of the README.
    ['README.md#Join real machines', 'docs/start/migrating.md', 'docs/start/production.md'],
    installed('vms'),
    installed('containers', 'guest-data', 'guest-networks')
  ],
  traffic: [
    installed('traffic', 'why', 'shadows', 'route-access', 'tcp-routes', 'https', 'floating-ip', 'clusters'),
    installed('dns', 'ssh-proxy'),
    installed('machine-pools')
  ],
  examples: [
    [
      ...installed(),
      ...['provisioning', 'metering', 'user-sync', 'accounting'].map(name => `examples/${name}/README.md`),
      'test/manual/examples/hostile-sign-ups.md'
    ]
  ]
} as const satisfies Readonly<Record<string, ReadonlyArray<readonly string[]>>>
