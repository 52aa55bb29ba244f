/**
 * The role `package-server`: nodes offer the package that hivemind is installed from, so that new machines of the role
 * `fleet` need no other source. One node gets it, and the others fetch it from there. See docs/fleet.md.
 */

import { statSync } from 'node:fs'
import { isAbsolute, resolve } from 'node:path'
import { logSchemas, PACKAGE, PACKAGE_NAME, publishFacts, SERVED_PACKAGE } from '@hivemind/contracts'
import { type Context, defineAsk, defineRole, ipFamily } from '@hivemind/role'
import * as z from 'zod'
import { PackageServer } from './server.ts'
import { PackageStore, readPackage } from './store.ts'
import { type PackageView, selectView } from './view.ts'

const MEGABYTE = 1_000_000
/** How often it looks whether the file was replaced. */
const CHECK_MS = 10_000

const config = z.strictObject({
  /** Path of the package on each node, instead of the one that was added. */
  file: z.string().max(1_024).refine(isAbsolute, 'expected an absolute path').optional(),
  port: z.int().min(1).max(65_535).default(7_455),
  /** By default all addresses of the node. */
  address: z.string().refine(text => ipFamily(text) !== 0, 'expected an IPv4 or IPv6 address').optional(),
  /** Downloads at a time; other machines wait. */
  downloads: z.int().min(1).max(100).default(10),
  /** Speed of each download. */
  megabytesPerSecond: z.number().min(0.1).max(10_000).default(20)
})
type Config = z.output<typeof config>
type PackageContext = Context<Config, PackageView>

let server: PackageServer | null = null
/** Changes when the settings change, or the file is replaced. */
let present = ''
let served = ''

function close (): void {
  server?.close()
  server = null
  present = ''
  served = ''
}

/** In the directory of the role. */
const openStore = (): PackageStore => new PackageStore(resolve('packages'))

/** The file to serve; null when there is none. A package that was added elsewhere is fetched first. */
async function findFile ({ wanted, others }: PackageView, context: PackageContext): Promise<string | null> {
  const { config: { file }, report, signal } = context
  if (file !== undefined) return file
  const store = openStore()
  if (served !== wanted?.sha256) store.keep(served, Date.now())
  store.prune(wanted?.sha256, Date.now())
  if (wanted === null) return null
  const path = store.pathOf(wanted.sha256)
  if (store.find(wanted.sha256) !== null) return path
  const sources = others.filter(({ sha256 }) => sha256 === wanted.sha256)
  report(`fetches the package ${wanted.sha256} from ${sources.map(({ node }) => node).join(' or ') || 'nobody yet'}`)
  await store.fetch(wanted, sources.flatMap(({ urls }) => urls), signal)
  return path
}

async function reconcile (view: PackageView, context: PackageContext): Promise<void> {
  const { config, report, again } = context
  again(Date.now() + CHECK_MS)
  const path = await findFile(view, context)
  if (path === null) {
    close()
    publishFacts(context, SERVED_PACKAGE, null)
    return report('has no package; add one: hivemind package add FILE')
  }
  const { size, mtimeMs } = statSync(path)
  const version = JSON.stringify([config, path, size, mtimeMs])
  if (version === present) return
  const file = await readPackage(path)
  close()
  const { port, address, downloads, megabytesPerSecond } = config
  const next = new PackageServer({
    file, port, address, downloads, bytesPerSecond: megabytesPerSecond * MEGABYTE,
    ...config.file === undefined && { findOlder: sha256 => openStore().find(sha256) }
  })
  await next.listen()
  server = next
  present = version
  served = file.sha256
  publishFacts(context, SERVED_PACKAGE, { sha256: file.sha256, port, ...address === undefined ? {} : { address } })
  report(`serves ${path}, SHA-256 ${file.sha256}`)
}

async function addPackage (file: string, { config, resources }: PackageContext): Promise<object> {
  if (!isAbsolute(file)) throw new Error(`"${file}" is no absolute path; try "$PWD/${file}"`)
  if (config.file !== undefined)
    throw new Error(`the settings of the role name the package ${config.file}; remove "file" from them first`)
  const { sha256, bytes } = await openStore().add(file)
  const definition = { sha256, bytes }
  const row = await resources.find(PACKAGE.name, PACKAGE_NAME)
  if (row === null) await resources.create(PACKAGE.name, PACKAGE_NAME, { definition })
  else await resources.change(row, { definition })
  return { file, ...definition }
}

function listPackages ({ self, view: { wanted, others } }: PackageContext): readonly object[] {
  return [{ node: self.name, sha256: served }, ...others].map(({ node, sha256 }) => ({
    node, sha256, state: sha256 === '' ? 'none' : wanted === null || wanted.sha256 === sha256 ? 'ready' : 'old'
  }))
}

export const role = defineRole({
  name: 'package-server',
  version: '1.0.0',
  about: 'Serves the package of hivemind to new machines.',
  holders: 'every',
  degraded: 'continue',
  watches: { members: true, resources: [PACKAGE.name], feeds: [SERVED_PACKAGE.name] },
  proposes: { resources: [PACKAGE.name] },
  publishes: [SERVED_PACKAGE.name],
  kinds: logSchemas(PACKAGE),
  config,
  select: selectView,
  reconcile,
  release: close,
  asks: {
    'package-add': defineAsk(
      z.strictObject({ file: z.string().describe('Absolute path of the package on this node.') }),
      async ({ file }, context) => await addPackage(file, context as PackageContext), { local: true }
    ),
    'package-list': defineAsk(z.strictObject({}), (_input, context) => listPackages(context as PackageContext),
      { reads: true })
  },
  commands: {
    'package add': {
      about: 'Add the package that new machines install.',
      details: 'It is copied from this node to all nodes with the role package-server. It replaces the one before.',
      examples: ['hivemind package add /srv/hivemind_0.1.1_amd64.deb'], arguments: ['file'],
      columns: ['file', 'sha256', 'bytes']
    },
    'package list': {
      about: 'List the nodes that serve a package to new machines.', examples: ['hivemind package list'],
      columns: ['node', 'state', 'sha256']
    }
  }
})
