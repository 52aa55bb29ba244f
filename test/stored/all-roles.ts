/**
 * What a complete recording has besides the basic data: every shipped role, consumers with stores, a very wide event,
 * and an application with a protected volume. `record.ts` writes it, and `releases.test.ts` reads it.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { type Node, type Site, until } from '../rig/index.ts'
import { HOME, typeInside } from './stored-node.ts'

/** Release 0.1.8 accepted an object with any number of keys, within the size of an event. */
export const WIDE_KEYS = 105_000
export const wideEvent = (): object =>
  Object.fromEntries(Array.from({ length: WIDE_KEYS }, (_, at) => [`k${at.toString(36)}`, 0]))

export const REPOSITORY = `${HOME}/repository`
export const RECOVERY_KEY = `${HOME}/recovery.key`
/** The content of the volume at its backup, and afterwards. */
export const NOTES = { saved: 'saved in the repository\n', newest: 'only in the volume\n' } as const

const USER_KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOQpAL6Q5sJcbf/mgMTnSdhDVbLcTsv0rQV0qH+Uulbu ada'

/** Its image has no program, because the node supplies busybox. */
const composeOf = (sha256: string): string => `name: notes
services:
  web:
    image: empty@sha256:${sha256}
    command: [/bin/busybox, httpd, -f, -h, /srv]
    mem_limit: 32M
    stop_signal: SIGKILL
    storage_opt: { size: 64M }
    volumes: ["data:/data", "/bin/busybox:/bin/busybox:ro"]
    x-hivemind: { route: notes.test, port: 80 }
volumes:
  data: { x-hivemind: { backup: daily, size: 64M } }
`

/** Each consumer notes how many keys its events have. The first one also appends a follow-up for the second. */
const TALLY = `import { DatabaseSync } from 'node:sqlite'
import { defineEvent, defineRole, inSqlite, text } from '@hivemind/role'
import { z } from 'zod'

const TALLIED = defineEvent('tallied', { keys: z.int(), unit: text() }, { needs: 'role' })
const options = { from: 'oldest', setup: 'CREATE TABLE IF NOT EXISTS seen (keys INTEGER)' }
const open = name => () => new DatabaseSync('${HOME}/' + name + '.db')
const note = (db, keys) => db.prepare('INSERT INTO seen VALUES (?)').run(keys)

export const role = defineRole({
  name: 'tally', version: '1.0.0', holders: 'one', events: [TALLIED],
  consumes: {
    forms: inSqlite(open('forms'), { form: z.record(z.string(), z.int()) }, (event, db, context) => {
      const keys = Object.keys(event.payload).length
      note(db, keys)
      context.append(TALLIED, { keys, unit: 'keys' }, { after: event })
    }, options),
    totals: inSqlite(open('totals'), [TALLIED], (event, db) => void note(db, event.payload.keys), options)
  }
})
`

/** @returns the number of keys of each event in a store, once it has so many events */
export const keysInStore = (site: Site, store: string, events: number): Promise<unknown[]> =>
  until(`${events} events in the store ${store}`, () => {
    using db = new DatabaseSync(site.path(`${store}.db`), { readOnly: true })
    const rows = db.prepare('SELECT keys FROM seen').all()
    return rows.length >= events && rows.map(({ keys }) => keys)
  })

export const appendForm = (node: Node, form: object): Promise<string> =>
  typeInside(node, 'log append --type form -', { input: JSON.stringify(form) })

export const readNote = (node: Node): Promise<string> =>
  typeInside(node, 'app exec notes web -- /bin/busybox cat /data/note')

const writeNote = (node: Node, input: string): Promise<string> =>
  typeInside(node, 'app exec notes web -- /bin/busybox dd of=/data/note conv=fsync', { input })

async function enableRoles(site: Site, node: Node): Promise<void> {
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=notes.test'
  const files = ['-keyout', site.path('notes.key'), '-out', site.path('notes.crt')]
  execFileSync('openssl', [...request.split(' '), '-addext', 'subjectAltName=DNS:notes.test', ...files], {
    stdio: 'ignore'
  })
  for (const line of [
    'role enable ssh-proxy --on a --config {"port":2222,"targets":["127.0.0.1:8080"]}',
    ...['certificates', 'fleet', 'floating-ip', 'package-server', 'hivemind-notifier'].map(
      role => `role enable ${role} --on a`
    ),
    `certificate import ${HOME}/notes.crt --key ${HOME}/notes.key`,
    'route add web.test/api --to service:web --timeoutSeconds 120',
    'access-token create form --events form'
  ])
    await typeInside(node, line)
  await typeInside(node, ['user', 'add', 'ada', USER_KEY])
  await typeInside(node, 'user quota ada 50GB/month')
}

export async function enableApplicationRoles(node: Node): Promise<void> {
  await typeInside(node, 'role enable hypervisor --on a --config {"reservedMiB":0}')
  await typeInside(node, 'role enable nginx --on a --config {"port":8080,"httpsPort":8443}')
}

export async function deploy(site: Site, node: Node): Promise<void> {
  site.write('empty.tar', dockerArchive({}, [[{ type: 'file', name: 'srv/index.html', text: 'notes' }]]))
  mkdirSync(site.path('repository'))
  const { item } = JSON.parse(await typeInside(node, 'secret rotate -o json'))
  site.write('recovery.key', item.recoveryKey)
  await typeInside(node, `backup enable ${REPOSITORY} --recovery-key-file ${RECOVERY_KEY}`)
  await typeInside(node, `image import empty ${HOME}/empty.tar`)
  const [{ sha256 }] = JSON.parse(await typeInside(node, 'image list -o json')).item
  site.write('notes/compose.yaml', composeOf(sha256))
  await typeInside(node, `apply -f ${HOME}/notes/compose.yaml --yes --wait 5m`)
  await writeNote(node, NOTES.saved)
  await typeInside(node, 'app backup notes')
  await writeNote(node, NOTES.newest)
}

export async function fillAllRoles(site: Site, node: Node): Promise<void> {
  await enableApplicationRoles(node)
  await enableRoles(site, node)
  site.write('tally/index.ts', TALLY)
  await typeInside(node, `role enable ${HOME}/tally --on a`)
  await appendForm(node, { one: 1 })
  await deploy(site, node)
}

/** The wide event comes last, so that only one backup in the repository has it. */
export async function addWideEvent(site: Site, node: Node): Promise<void> {
  await appendForm(node, wideEvent())
  await keysInStore(site, 'totals', 2)
  await typeInside(node, 'app backup cluster')
}
