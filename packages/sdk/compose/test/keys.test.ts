/** What each key of a service becomes. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: this is the syntax of Compose.
import { compiledApplication } from '@hivemind/contracts'
import t from 'tap'
import { notesOf, read, refusal, web } from './project.ts'

const CONTAINERS: ReadonlyArray<readonly [string, object]> = [
  ['command: serve --title "a b" \'\'', { command: ['serve', '--title', 'a b', ''] }],
  ['command: [sleep, 1.10]\nentrypoint: ""', { command: ['sleep', '1.10'], entrypoint: [] }],
  ['user: 1000:1000\nworking_dir: /srv', { runAs: '1000:1000', workdir: '/srv' }],
  ['stop_signal: SIGQUIT\nstop_grace_period: 1m30s', { stopSignal: 'SIGQUIT', stopSeconds: 90 }],
  ['restart: unless-stopped', { restartPolicy: 'always' }],
  ['restart: no', { restartPolicy: 'no' }],
  [
    'healthcheck: { test: curl -f x, interval: 1m, timeout: 500ms, retries: 5, start_period: 0s }',
    { healthCheck: { command: ['/bin/sh', '-c', 'curl -f x'], intervalSeconds: 60, timeoutSeconds: 0.5, retries: 5 } }
  ],
  ['healthcheck: { test: [CMD, ping], disable: true }', { healthCheck: { command: [] } }],
  ['deploy: { resources: { limits: { cpus: "1.5", memory: 1.5G } } }', { cpus: 2, memoryMiB: 1_536 }],
  ['mem_limit: 268435456\nshm_size: 128mb\nstorage_opt: { size: 5g }', { memoryMiB: 256, shmMiB: 128, diskMiB: 5_120 }],
  [
    'deploy: { placement: { constraints: [node.labels.zone == ams, disk != hdd] } }',
    { nodeTags: 'zone=ams,disk!=hdd' }
  ],
  ['container_name: Shop_Web\nhostname: www', { hostname: 'www', aliases: ['shop_web', 'www'] }],
  [
    'extra_hosts: ["a:10.0.0.1", "b=[::1]"]',
    {
      extraHosts: [
        { name: 'a', address: '10.0.0.1' },
        { name: 'b', address: '::1' }
      ]
    }
  ],
  [
    'read_only: "true"\ncap_drop: [all]\ntmpfs: /tmp:size=64m',
    { readOnly: true, capDrop: ['ALL'], tmpfs: [{ path: '/tmp', sizeMiB: 64 }] }
  ]
]
for (const [keys, fields] of CONTAINERS) {
  t.test(`the container follows ${JSON.stringify(keys)}`, async t => {
    const [service] = read(web(keys)).services
    t.strictSame(service?.spec.container, { stopSeconds: 10, restartPolicy: 'on-failure', ...fields })
  })
}

const route = { path: '/', test: '', public: true }
const SPECS: ReadonlyArray<readonly [string, object]> = [
  [
    'ports: [8080:80, "9000-9001:90-91", { published: "81", target: 82 }, 8080:80/tcp]',
    {
      ports: [
        [8_080, 80],
        [9_000, 90],
        [9_001, 91],
        [81, 82]
      ].map(([published, target]) => ({ published, target, public: false }))
    }
  ],
  [
    'ports: [53:53, 53:53/udp, 80:81/udp]',
    {
      ports: [
        { published: 53, target: 53 },
        { published: 53, target: 53, protocol: 'udp' },
        { published: 80, target: 81, protocol: 'udp' }
      ].map(port => ({ ...port, public: false })),
      routes: []
    }
  ],
  ['ports: [127.0.0.1:5432:5432, "[::1]:1:2", 3000]', { ports: [] }],
  ['ports: [80:8000]', { ports: [], routes: [{ ...route, host: '*', port: 8_000, public: false }] }],
  ['ports: [2222:22]\nx-hivemind: { public: true }', { ports: [{ published: 2_222, target: 22, public: true }] }],
  [
    'ports: [80:8000]\nx-hivemind: { route: Shop.example.com, test: GET /up, pool: web }',
    { ports: [], routes: [{ ...route, host: 'shop.example.com', port: 8_000, test: 'GET /up' }], pool: 'web' }
  ],
  [
    'x-hivemind: { port: 1, max_body: 1g, cache: 10m, route: [a.test, { route: b.test, cache: "", allow: 10.0.0.0/8 }] }',
    {
      routes: [
        { ...route, host: 'a.test', port: 1, settings: { bodyMiB: 1_024, cache: '10m' } },
        { ...route, host: 'b.test', port: 1, settings: { bodyMiB: 1_024, cache: '', allow: ['10.0.0.0/8'] } }
      ]
    }
  ],
  [
    'ports: [80:1]\nx-hivemind: { public: true, response_timeout: 5m, https: off }',
    { routes: [{ ...route, host: '*', port: 1, settings: { timeoutSeconds: 300, https: 'off' } }] }
  ],
  [
    'x-hivemind: { port: 1, route: [a.test, { route: b.test/api, port: 2, public: false }] }',
    {
      routes: [
        { ...route, host: 'a.test', port: 1 },
        { ...route, host: 'b.test', path: '/api', port: 2, public: false }
      ]
    }
  ],
  [
    'volumes: [/var/cache/, ./data:/data, "${PWD}/logs:/logs", ~/saves:/saves]',
    {
      volumes: [
        ['web.var.cache', '/var/cache'],
        ['dir.data', '/data'],
        ['dir.logs', '/logs'],
        ['home.saves', '/saves']
      ].map(([name, path]) => ({ name, path, readOnly: false }))
    }
  ],
  [
    'privileged: true\ncap_add: [CAP_NET_ADMIN]\ndevices: [/dev/fuse]\nvolumes: [/etc/ssl:/ssl:ro]',
    {
      rights: {
        privileged: true,
        capAdd: ['NET_ADMIN'],
        devices: [{ source: '/dev/fuse', path: '/dev/fuse' }],
        hostPaths: [{ source: '/etc/ssl', path: '/ssl', readOnly: true }]
      }
    }
  ],
  ['network_mode: host\nports: ["81:81"]', { networks: [], ports: [], runtime: { hostNetwork: true } }],
  ['logging: { driver: journald }', { runtime: { journald: {} } }],
  ['logging: { driver: journald, options: { tag: shop/web } }', { runtime: { journald: { tag: 'shop/web' } } }],
  ['init: true\ntty: true\nstdin_open: false\ncpus: 0.5', { runtime: { init: true, tty: true, cpuLimit: 0.5 } }],
  [
    'ulimits: { core: 0, nofile: { soft: 9, hard: -1 } }',
    { runtime: { ulimits: { core: { soft: 0, hard: 0 }, nofile: { soft: 9, hard: -1 } } } }
  ],
  ['dns: 192.0.2.1\ngroup_add: [video, 44]', { runtime: { dns: ['192.0.2.1'], groupAdd: ['video', '44'] } }],
  ['restart: on-failure', { runtime: { mayFinish: true } }],
  ['security_opt: ["no-new-privileges:true"]\npids_limit: 9', { runtime: { noNewPrivileges: true, pidsLimit: 9 } }],
  ['sysctls: [net.core.somaxconn=511]', { runtime: { sysctls: { 'net.core.somaxconn': '511' } } }],
  ['security_opt: ["apparmor=unconfined"]', { runtime: { noAppArmor: true } }],
  [
    'extra_hosts: ["node:host-gateway"]\nsecurity_opt: ["seccomp=unconfined"]',
    { runtime: { gatewayHosts: ['node'], unconfined: true } }
  ],
  [
    'tmpfs: /a:exec,size=1m,uid=7,dev\nvolumes: [{ type: tmpfs, target: /b, tmpfs: { mode: 0750 } }]',
    { runtime: { tmpfsOptions: { '/a': ['exec', 'uid=7'], '/b': ['mode=750'] } } }
  ],
  [
    'volumes: [{ type: bind, source: /srv/a, target: /a, x-hivemind: { shared: true, concurrent: true } }]',
    { runtime: { mountOptions: { '/a': { shared: true, concurrent: true } } } }
  ],
  [
    'volumes: [{ type: volume, target: /a, x-hivemind: { scratch: true } }]',
    { volumes: [], runtime: { mountOptions: { '/a': { scratch: true } } } }
  ],
  [
    'volumes: [{ type: volume, target: /a, x-hivemind: { concurrent: true } }]',
    { volumes: [{ name: 'web.a', path: '/a', readOnly: false, concurrent: true }] }
  ],
  ['network_mode: none\nscale: 0', { networks: [], replicas: 0 }],
  ['x-hivemind: { job: true }', { job: true }]
]
for (const [keys, fields] of SPECS) {
  t.test(`the spec follows ${JSON.stringify(keys)}`, async t => {
    const spec = Object.entries(read(web(keys)).services[0]?.spec ?? {})
    t.strictSame(Object.fromEntries(spec.filter(([name]) => name in fields)), fields)
  })
}

t.test('an external volume has its name in the cluster', async t => {
  const volumes = 'volumes: { a: { external: true }, b: { external: true, name: x }, c: { external: { name: y } } }'
  t.strictSame(
    read(web('volumes: [a:/a, b:/x, c:/y]', volumes)).services[0]?.spec.volumes,
    ['a', 'x', 'y'].map(name => ({ name, path: `/${name}`, readOnly: false, external: true }))
  )
})

const NOTES: ReadonlyArray<readonly [string, RegExp]> = [
  ['logging: { driver: journald, options: { tag: "{{.Name}}" } }', /logging.options.tag: not used/],
  ['logging: { driver: local }', /:4: services.web.logging: not used/],
  ['x-hivemnd: {}', /did you mean "x-hivemind"/],
  ['deploy:\n  resources:\n    reservations: { memory: 1g }', /:6: .*reservations.memory: not used/],
  ['environment: { V: 1.10 }', /environment.V: YAML reformats this value/],
  ['environment: [A=$UNSET]', /:4: the variable UNSET is not set/],
  ['volumes: [/run/docker.sock:/run/docker.sock]', /only an admin .* a node that has Docker/]
]
for (const [keys, note] of NOTES) {
  t.test(`${JSON.stringify(keys)} gets a note`, async t => {
    t.match(notesOf(read(web(keys))), note)
  })
}

const REFUSALS: ReadonlyArray<readonly [string, RegExp, string?]> = [
  ['enviroment: []', /^compose.yaml:4: services.web.enviroment: unknown key; did you mean "environment"\?$/],
  ['healthcheck:\n  retry: 3', /:5: services.web.healthcheck.retry: unknown key/],
  ['x-hivemind: { schedule: nightly }', /expected five fields/],
  ['x-hivemind: { schedule: "@daily", time_zone: Mars/Olympus }', /expected a time zone/],
  ['x-hivemind: { schedule: "@daily", timeout: 0s }', /at least 1/],
  ['x-hivemind: { timeout: 1h }', /only a job has a time limit/],
  ['x-hivemind: { rout: a.test }', /unknown key; expected .*route/],
  ['x-hivemind: { cache: 1m }', /cache: expected a "route" beside it/],
  ['x-hivemind: { route: a.test, port: 1, allow: [office] }', /expected an address, or a network/],
  ['x-hivemind: { route: a.test, port: 1, allow: [] }', /expected at least one address/],
  ['x-hivemind: { route: a.test, port: 1, rate: fast }', /such as 100\/s/],
  ['x-hivemind: { route: a.test, port: 1, cache: 1m, streaming: true }', /streamed responses cannot be cached/],
  ['x-hivemind: { route: a.test }', /expected a "port"/],
  ['x-hivemind: { route: "tcp:25", port: 25 }', /TCP belongs under "ports"/],
  ['x-hivemind: { route: a.test, port: 1, test: /up }', /expected GET or HEAD/],
  ['x-hivemind: { route: a.test, port: 1, pool: web }', /a pool needs/],
  ['ports:\n  - 1:1\n  - 53:53/sctp', /:6: services.web.ports: .*only TCP and UDP/],
  ['ports: [70000:80]', /is not a port/],
  ['ports: 8080:80', /expected a list/],
  ['ports: [8080:80]', /port 8080 is also used by web/, '  api: { image: app, ports: [8080:81] }'],
  ['command: migrate && serve', /not run by a shell/],
  ['network_mode: container:x', /expected bridge, none, host or service:NAME/],
  ['network_mode: service:absent', /there is no service absent/],
  ['sysctls: { vm.overcommit_memory: 1 }', /set it on the nodes/],
  ['sysctls: [net.core.somaxconn=9]\nnetwork_mode: host', /would change the node/],
  ['ulimits: { nofile: { soft: 2, hard: 1 } }', /no higher than the hard limit/],
  ['ulimits: { files: 1 }', /expected one of core/],
  ['dns: example.org', /expected an IP address/],
  ['mem_limit: 512', /expected at least 8 MiB/],
  ['stop_grace_period: 30', /with a unit/],
  ['environment:\n  - A: b', /:5: expected a string/],
  ['user: [a', /invalid YAML/],
  ['environment:\n  A: ${B:?ask the team}', /:5: the variable B needs a value.*ask the team/],
  [`environment: { A: ${'x'.repeat(70_000)} }`, /expected at most 65536 bytes/],
  ['env_file: missing.env', /there is no file missing.env/],
  ['build: .', /there is no file Dockerfile/],
  ['volumes: [data:/data]', /"data" is missing under "volumes:"/],
  ['volumes: [data:/data]', /:6: .*expected hourly, daily/, 'volumes:\n  data: { x-hivemind: { backup: 5s } }'],
  ['volumes: [data:/data]', /:6: .*from 5s to 1d/, 'volumes:\n  data: { x-hivemind: { standby: 1s } }'],
  ['volumes: [data:/data]', /:6: .*is used as it is/, 'volumes:\n  data: { external: true, x-hivemind: { size: 1g } }'],
  ['volumes: [./nginx.conf:/etc/nginx.conf]', /there is no .\/nginx.conf/],
  ['volumes: [./site:/srv:ro]', /there is no .\/site/],
  ['volumes: [.:/var/lib/mysql]', /use a named volume/],
  ['volumes: [{ type: volume, target: /a, x-hivemind: { shared: true } }]', /only a host path can be shared/],
  ['volumes: [{ type: bind, source: ., target: /a, x-hivemind: { concurrent: true } }]', /has its own files/],
  ['volumes: [{ type: volume, target: /a, x-hivemind: { scrach: true } }]', /unknown key; expected .*scratch/],
  ['volumes: [~/shop:/keys]', /home folder/],
  ['volumes: [/data]\ntmpfs: /data', /two things are mounted at \/data/],
  ['secrets: [key]', /only its own secrets/, 'secrets: { key: { external: true } }'],
  ['depends_on: [db]', /there is no service db/],
  ['depends_on: [db]', /dependencies form a cycle/, '  db: { image: db, depends_on: [web] }'],
  ['scale: 1', /same name as a_b/, '  a_b: { image: a }\n  a-b: { image: a }'],
  ['scale: 1', /would find no services/, '  proxy: { image: traefik, volumes: [/run/docker.sock:/d.sock] }'],
  ['pid: host\nipc: host', /:4: .*\n.*:5: /]
]
for (const [keys, reason, rest] of REFUSALS) {
  t.test(`${JSON.stringify(keys.slice(0, 60))} is refused with ${reason}`, async t => {
    t.match(refusal(web(keys, rest)), reason)
  })
}

const SHOP = {
  'compose.yaml': `
services:
  web:
    build: { context: ., args: [VERSION=2] }
    image: shop
    depends_on: { migrate: { condition: service_completed_successfully, restart: true } }
    links: [my_db:database]
    networks: [front, back]
    volumes: [./site:/srv:ro, ./uploads:/uploads:ro]
    configs: [{ source: motd, target: /etc/motd }]
  migrate: { image: "shop:latest", restart: always, volumes: [./uploads:/uploads] }
  my_db:
    image: postgres:17
    networks: { back: { aliases: [sql] } }
    secrets: [{ source: password, mode: 0440, uid: "999" }]
    volumes: [data:/var/lib/postgresql/data]
networks: { front: , back: { internal: true } }
volumes: { data: { x-hivemind: { size: 20g } } }
secrets: { password: { file: password.txt } }
configs: { motd: { content: hello } }
`,
  Dockerfile: '',
  'site/index.html': '',
  'uploads/.gitkeep': '',
  'password.txt': 'secret\n'
}
const shop = read(SHOP)
const [front, migrate, db] = shop.services

t.test('a service is a job if another service waits for its completion', async t => {
  t.match(migrate?.spec, { job: true, container: { restartPolicy: 'no' } })
  t.strictSame(front?.spec.dependsOn, [
    { service: 'migrate', condition: 'completed', restart: true },
    { service: 'my-db', condition: 'started' }
  ])
})

t.test('a service that names the image of a build gets that build', async t => {
  t.match(front?.image, { kind: 'build', context: shop.directory, args: { VERSION: '2' } })
  t.equal(migrate?.image, front?.image)
})

t.test('a service keeps its networks, and every name that Docker gives it', async t => {
  t.strictSame(db?.spec.networks, [{ name: 'back', internal: true }])
  t.strictSame(db?.spec.container.aliases, ['database', 'my_db', 'sql'])
})

t.test('a folder with files is packed, and an empty one is a volume that its readers share', async t => {
  t.strictSame(front?.pack, [{ from: `${shop.directory}/site`, source: front?.spec.files[0]?.source }])
  t.strictSame(
    [front, migrate].map(one => one?.spec.volumes[0]?.name),
    ['dir.uploads', 'dir.uploads']
  )
  t.equal(db?.spec.volumes[0]?.sizeMiB, 20_480)
})

t.test('contents of secrets and configs are only in the private part', async t => {
  t.strictSame(db?.spec.secrets, [{ name: 'password', path: '/run/secrets/password', mode: 0o440, uid: 999, gid: 0 }])
  t.strictSame(
    [db?.private.secrets, front?.private.secrets],
    [{ password: btoa('secret\n') }, { 'config.motd': btoa('hello') }]
  )
  t.strictSame(shop.privateFiles, [`${shop.directory}/password.txt`])
})

t.test('the schema of the deployer accepts what the compiler makes', async t => {
  const services = shop.services.map(one => ({
    name: one.name,
    spec: { ...one.spec, image: 'a', filesImage: 'b' },
    private: one.private
  }))
  t.equal(compiledApplication.safeParse({ name: shop.name, services }).error, undefined)
})

t.test('a service in the network of another one starts after it', async t => {
  t.match(read(web('network_mode: service:my_vpn', '  my_vpn: { image: vpn }')).services, [
    { spec: { runtime: { networkOf: 'my-vpn' }, networks: { length: 0 }, dependsOn: [{ service: 'my-vpn' }] } },
    { spec: { runtime: { networkOf: 'my-vpn' }, networks: { length: 1 } } }
  ])
  t.match(refusal(web('network_mode: service:vpn', '  vpn: { image: vpn, scale: 2 }')), /one replica each/)
})

t.test('a volume that binds a folder is a path of the node, and other mounts are refused', async t => {
  const file = (options: string): string =>
    web('volumes: [data:/data]', `volumes: { data: { driver_opts: ${options} } }`)
  t.same(read(file('{ type: none, o: bind, device: /srv/data }')).services[0]?.spec.rights, {
    hostPaths: [{ source: '/srv/data', path: '/data', readOnly: false }]
  })
  t.match(refusal(file('{ type: nfs, o: addr=192.0.2.1, device: ":/data" }')), /only "o: bind" is supported/)
})

t.test('long names that begin alike stay apart, and still resolve', async t => {
  const names = ['a', 'b'].map(end => `${'worker-'.repeat(7)}${end}`)
  const { services } = read(`services:\n${names.map(name => `  ${name}: { image: app }\n`).join('')}`)
  t.equal(new Set(services.map(({ name }) => name)).size, 2)
  t.same(
    services.flatMap(({ spec }) => spec.container.aliases),
    names
  )
})

t.test('an alias holds only in the networks that list it', async t => {
  const file = web('networks: { a: { aliases: [Both, one, web] }, b: { aliases: [both] } }', 'networks: { a: , b: }')
  t.same(read(file).services[0]?.spec.runtime, { aliasNetworks: { one: ['a'] } })
})

t.test('a network with a name is offered to other applications, and an external one is joined', async t => {
  const networks = 'networks: { a: { name: my_net }, b: { external: true }, c: { external: true, name: x }, d: }'
  const { spec } = read(web('networks: [a, b, c, d]', networks)).services[0] ?? {}
  t.same(spec?.runtime, { networkNames: { a: 'my_net' } })
  t.same(
    spec?.networks.map(({ external }) => external?.name),
    [undefined, 'b', 'x', undefined]
  )
  t.match(refusal(web('networks: [b, c]', networks.replace('name: x', 'name: b'))), /an external network twice/)
})

t.test('an argument may be as long as the definition of its service has room for, in bytes', async t => {
  const script = 'x'.repeat(13_000)
  const containerOf = (keys: string) => read(web(keys)).services[0]?.spec.container
  t.strictSame(containerOf(`command: sh -c ${script}`)?.command, ['sh', '-c', script])
  t.strictSame(containerOf(`entrypoint: [${script}]`)?.entrypoint, [script])
  t.strictSame(containerOf(`healthcheck: { test: ${script} }`)?.healthCheck?.command, ['/bin/sh', '-c', script])
  for (const word of ['x'.repeat(100_000), 'é'.repeat(7_000)])
    t.match(refusal(web(`command: [${word}]`)), /larger than 13568 bytes; put long commands into a file of "configs"/)
})

t.test('a global service has no volume and no number of replicas, and is no job', async t => {
  t.same(read(web('deploy: { mode: global }')).services[0]?.spec.runtime, { global: true })
  for (const keys of ['volumes: [/data]', 'scale: 2', 'x-hivemind: { job: true }'])
    t.match(refusal(web(`deploy: { mode: global }\n${keys}`)), /a global service/, keys)
})

t.test('a schedule makes a service a job, for which no other one can wait', async t => {
  const keys = 'x-hivemind: { schedule: "0  3 * * *", time_zone: Europe/Amsterdam, timeout: 1h }'
  t.has(read(web(keys)).services[0]?.spec, {
    job: true,
    schedule: { cron: '0 3 * * *', timeZone: 'Europe/Amsterdam' },
    timeoutSeconds: 3_600
  })
  t.match(refusal(web(keys, '  other: { image: app, depends_on: [web] }')), /no service can depend on it/)
})

t.test(
  'a key that is merely ignored is marked, unlike a misspelt x-hivemind or a port that is not published',
  async t => {
    const { notes } = read(web('labels: [a]\nexpose: [1]\nx-common: {}\nx-hivemnd: {}\nports: ["127.0.0.1:1:1"]'))
    t.strictSame(
      notes.map(({ key, isIgnored = false }) => [key.replace('services.web.', ''), isIgnored]),
      [
        ['labels', true],
        ['expose', true],
        ['x-common', true],
        ['x-hivemnd', false],
        ['ports', false]
      ]
    )
  }
)
