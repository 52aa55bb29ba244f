/**
 * The JSON outputs of commands on a real node, which runs an application and has an object of most other kinds.
 *
 * IDs, times and measurements differ between runs, so an output is reduced to the path and the type of each value.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Cleanup } from '../../test/rig/cleanup.ts'
import type { CommandResult } from '../../test/rig/commands.ts'
import { Shop } from '../../test/rig/fixtures/shop.ts'
import { appSite } from '../../test/rig/steps/applications.ts'

const configuration = (machines: string): string => `hivemind: 1
source: main
roles:
  accounts: {}
  dns: { settings: { listen: "127.0.0.1:5353" } }
  fleet: { settings: { providers: { local: { directory: ${machines} } } } }
networks:
  lan: { subnet: 10.213.0.0/24 }
pools:
  workers: { provider: local, maximum: 2, scaleBy: none }
routes:
  api.test/v1: { to: ["service:api"], rate: 5/s }
dns:
  www.hive.internal A: { values: [10.0.0.5] }
users:
  ada: { keys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJFGIvFuYWVwPWIAz4jYMCoowl2LHN40CFMqW5lLZwrF] }
`

const WRITES = [
  'join-token create',
  'access-token create ci --permission viewer',
  'person add ada --permission viewer',
  'node tag a zone=one',
  'volume define spare --size 64M',
  'dns set ftp.hive.internal A 10.0.0.6'
]

const LISTED = `access-token app context cron fleet image join-request join-token key kind member
  network node person pool process resource role route secret service shadow task vm volume`.split(/\s+/)

const READS = [
  ...LISTED.map(noun => `${noun} list`),
  'app history shop',
  'app jobs shop',
  'app show shop',
  'auth whoami',
  'config get',
  'cp peers',
  'dns records',
  'dns zones',
  'doctor',
  'epoch history',
  'epoch show',
  'export',
  'inventory',
  'log show 1',
  'network show lan',
  'node show a',
  'node tree',
  'pool show workers',
  'resource show user/ada',
  'role show nginx',
  'route show shop.test',
  'status',
  'upgrade status',
  'version',
  'vm disks',
  'vm nodes',
  'volume show spare',
  'app show unknown',
  'node show unknown'
]

/** @param program - the `hivemind` that runs the agent and the commands */
export async function commandOutputs(program: string): Promise<string> {
  const cleanup = new Cleanup()
  try {
    const site = appSite({ cleanup, hivemind: program })
    const { directory } = site
    const file = join(directory, 'hivemind.yaml')
    mkdirSync(join(directory, 'machines'))
    writeFileSync(file, configuration(join(directory, 'machines')))
    const shop = `-f ${new Shop(directory).write('v1')}`
    const applies = [`apply ${shop} --builder buildah --yes`, `plan ${shop}`, `plan -f ${file}`, `apply -f ${file}`]
    await site.init('a')
    let text = ''
    for (const line of [...applies, ...WRITES, ...READS])
      text += `$ hivemind ${line}\n${describe(await site.try(line, '-o', 'json'))}\n\n`
    return `${text}$ hivemind export\n${await site.run('export')}`.replaceAll(directory, 'DIRECTORY')
  } finally {
    await cleanup.run()
  }
}

function describe({ code, stdout, stderr }: CommandResult): string {
  const output = stdout === '' ? stderr : stdout
  const lines = /^[{[]/.test(output) ? [...new Set(fieldsOf(JSON.parse(output), ''))].sort() : [output]
  return [`exit ${code}`, ...lines].join('\n')
}

function fieldsOf(value: unknown, path: string): string[] {
  if (Array.isArray(value)) return [`${path}: array`, ...value.flatMap(item => fieldsOf(item, `${path}[]`))]
  if (value === null) return [`${path}: null`]
  if (typeof value !== 'object') return [`${path}: ${typeof value}`]
  return Object.entries(value).flatMap(([key, inner]) =>
    fieldsOf(inner, `${path}.${key.replace(/\w{32,}|[0-9a-f]{16}/, 'ID')}`)
  )
}
