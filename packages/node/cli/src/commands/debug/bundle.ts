/** `hivemind debug bundle [FILE]`. */
import { closeSync, openSync, rmSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Client } from '@hivemind/api'
import { EXIT, formatSize, HivemindError } from '@hivemind/base'
import { type Context, defineCommand, errorOf, isLocal, throwIfInterrupted, usageError } from '@hivemind/command'
import { splitWords } from '@hivemind/command/input'
import { printable, showFileResult, standardOutput, STDOUT } from '@hivemind/command/output'
import { writeArchive } from '../../packing/archive.ts'
import { VERSION } from '../../version.ts'
import { collectCluster, NODES_MAX } from './bundle-cluster.ts'
import { BundleContents, type MissingPart } from './bundle-contents.ts'
import { collectLocal } from './bundle-local.ts'

const NEVER_INCLUDED = 'secrets, tokens and keys; commands, environment and output of processes, roles and tasks; ' +
  'settings of roles; resources, unique keys and tags; payloads, actors and reasons of entries; texts of errors and ' +
  'problems; the audit log; traces'

export const debugBundle = defineCommand({
  name: 'debug bundle',
  about: 'Collect what a bug report needs in one file, without secrets.',
  details: 'The file is a tar.gz that only you can read. Its manifest.json lists what it has, and what could not be ' +
    'collected; exit code 10 means that something could not. It works without a quorum, and on a node also when the ' +
    'agent is down or hangs. It has names and addresses of nodes, and names of roles, processes and jobs. It never ' +
    `has: ${NEVER_INCLUDED}.`,
  examples: ['hivemind debug bundle', 'hivemind debug bundle bug.tar.gz --on a,px-09'],
  operands: [
    { name: 'FILE', optional: true, about: 'New file, or - for stdout. The default is hivemind-debug-TIME.tar.gz.' }
  ],
  options: {
    on: {
      kind: 'text', value: 'NODES', repeats: ',',
      about: `Nodes whose state and log to collect. The default is all, at most ${NODES_MAX}, voters first.`
    }
  },
  async run ({ operands: [given], options: { on = '' } }, context) {
    const createdAt = new Date().toISOString()
    const folder = `hivemind-debug-${createdAt.replace(/[-:]|\.\d+/g, '')}`
    const file = given === STDOUT ? given : resolve(given ?? `${folder}.tar.gz`)
    const output = file === STDOUT ? standardOutput(context, 'binary') : create(file)
    try {
      const bundle = await collect(context, splitWords(on))
      const manifest = manifestOf(bundle, createdAt)
      const files = [
        ...bundle.files,
        { path: 'manifest.json', content: Buffer.from(JSON.stringify(manifest, null, 2)) }
      ]
      const archive = (await writeArchive(
        files.map(({ path, content }) => ({ path: `${folder}/${path}`, file: content, isProgram: false })),
        Infinity
      )) as Buffer
      if (typeof output === 'number') writeFileSync(output, archive)
      else await output(archive)
      const { missing, complete } = manifest
      const summary = `${files.length} files, ${formatSize(archive.length)}`
      showFileResult(context, file, {
        kind: 'DebugBundle', item: { file, bytes: archive.length, ...manifest },
        text: () => [`${file}: ${summary}${complete ? '' : '; incomplete'}`, ...missing.map(missingLine)].join('\n')
      })
      return complete ? EXIT.ok : EXIT.partial
    } catch (error) {
      if (file !== STDOUT) rmSync(file, { force: true })
      throw error
    } finally { if (typeof output === 'number') closeSync(output) }
  }
})

const missingLine = ({ path, why }: MissingPart): string => printable(`  not collected: ${path}: ${why}`)

/** Before anything is collected, so that a wrong path fails at once. It follows no link and replaces no file. */
function create (file: string): number {
  try {
    return openSync(file, 'wx', 0o600)
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException
    const hint = 'Choose another file name.'
    if (code === 'EEXIST') throw new HivemindError(errorOf('HIVE_CLI_TAKEN', `${file} exists`, { hint }), { cause })
    throw usageError(`${file} cannot be created: ${code}`, hint)
  }
}

async function collect (context: Context, nodes: readonly string[]): Promise<BundleContents> {
  const { location, progress, io } = context
  io.cleansUp = true
  const bundle = new BundleContents()
  progress.step('collecting')
  if (isLocal(location)) await collectLocal(bundle, location.dataDir)
  const call = async (route: 'status', args = {}): Promise<unknown> =>
    await (await context.client()).call(route, args, { signal: io.stop })
  await collectCluster(bundle, call as Client['call'], nodes)
  throwIfInterrupted(io.stop, 'No bundle was written.')
  // Without anything to report, the error of the agent is the better answer.
  if (bundle.files.length === 0) await call('status')
  return bundle
}

function manifestOf ({ files, missing }: BundleContents, createdAt: string) {
  const byPath = (one: { path: string }, other: { path: string }): number => one.path < other.path ? -1 : 1
  return {
    createdAt, version: VERSION, nodeVersion: process.versions.node, platform: `${process.platform} ${process.arch}`,
    complete: missing.length === 0, missing: missing.toSorted(byPath),
    files: files.toSorted(byPath).map(({ path, about, content }) => ({ path, about, bytes: content.length })),
    neverIncluded: NEVER_INCLUDED
  }
}
