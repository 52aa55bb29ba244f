/** The asks of `hivemind vm export` and `vm import`, and the action with which cron jobs export guests. */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { hasDisks } from '@hivemind/contracts'
import { type ActionContext, type Ask, defineAsk } from '@hivemind/role'
import { formatSize, syncFile } from '@hivemind/system'
import * as z from 'zod'
import { matcherOf } from '../../shared/selection.ts'
import { isVolume, readVm } from '../../shared/vm.ts'
import type { Config } from '../config.ts'
import type { Archives } from '../controllers/archives.ts'
import { chunksOf, type Uploads } from '../images/sources/client-files.ts'
import { copyToFile } from '../os/files.ts'
import type { View } from '../view.ts'

const guestName = z.string().min(1).max(127)

/** Both asks need an admin: an export reveals all data of a guest, and an import decides what a guest runs. */
export const archiveAsks = (archives: Archives, uploads: Uploads): Readonly<Record<string, Ask>> => ({
  export: defineAsk(
    z.strictObject({ vm: z.string().max(63) }),
    async function* ({ vm }, { signal }) {
      yield 'copying it on its node'
      const hash = createHash('sha256')
      for await (const chunk of archives.export(vm, signal)) {
        hash.update(chunk)
        yield { data: chunk.toString('base64') }
      }
      yield { sha256: hash.digest('hex') }
    },
    { local: true, needs: 'admin', ownNode: true, audit: ({ vm }) => vm }
  ),
  import: defineAsk(
    z.strictObject({
      name: guestName.optional(),
      storage: z.string().max(63).optional(),
      network: z.array(z.string().max(80)).max(8).optional(),
      replace: z.boolean().optional()
    }),
    (options, { signal, self }) =>
      uploads.during(signal, async (read, say) => {
        async function* archive(): AsyncGenerator<Buffer, void, void> {
          let bytes = 0
          for await (const chunk of chunksOf(read, 'archive')) {
            bytes += chunk.length
            say(`sending it to ${self.name}, ${formatSize(bytes)}`)
            yield chunk
          }
        }
        return { ...options, node: self.id, ...(await archives.unpack(archive(), options, signal, say)) }
      }),
    { needs: 'admin', audit: ({ name = '' }) => name }
  )
})

const SUFFIX = /^\d{8}T\d{6}Z\.tar\.gz(\.part)?$/

/** Each node exports the guests that it has, so the job need not know where they are. */
export const exportAction = (archives: Archives) => ({
  about: 'Export guests to the directory of the setting "exports" on their nodes, and delete their oldest archives.',
  input: z.object({ name: guestName.describe('Name of the guest; * is a wildcard.') }),
  needs: 'operator' as const,
  async run({ name }: { readonly name: string }, { config, view, self, signal, log }: ActionContext<Config, View>) {
    if (config.exports === undefined)
      throw new Error('an admin must set a directory: hivemind role update hypervisor --set exports.directory=PATH')
    const isNamed = matcherOf(name)
    const named = [...view.vms.values()]
      .map(readVm)
      .flatMap(vm => (typeof vm === 'string' || isVolume(vm) || !isNamed(vm.name) || !hasDisks(vm) ? [] : [vm]))
    if (named.length === 0) throw new Error(`there is no guest "${name}" with disks`)
    const here = named.filter(({ parent }) => parent === self.id)
    const failures: string[] = []
    for (const vm of here) {
      await save(archives.export(vm.id, signal), vm.name, config.exports).then(
        path => log('info', `${vm.name}: exported to ${path}`),
        (error: Error) => failures.push(`${vm.name}: ${error.message}`)
      )
      signal.throwIfAborted()
    }
    if (failures.length > 0)
      throw new Error(`${failures.length} of ${here.length} failed: ${failures.join('; ')}`.slice(0, 500))
    return { exported: here.length }
  }
})

/** Older archives are deleted only when the new one is on the disk. @returns its path */
export async function save(
  archive: AsyncIterable<Buffer>,
  name: string,
  { directory, keep }: NonNullable<Config['exports']>,
  now = new Date()
): Promise<string> {
  if (!existsSync(directory)) throw new Error(`there is no directory ${directory}; create or mount it`)
  // The @ is a safe separator, because no guest has one in its name.
  const file = `${name}@${now.toISOString().replace(/[-:]|\.\d+/g, '')}.tar.gz`
  const path = join(directory, file)
  try {
    await copyToFile(archive, `${path}.part`)
    await rename(`${path}.part`, path)
  } finally {
    await rm(`${path}.part`, { force: true })
  }
  await syncFile(directory)
  const others = readdirSync(directory)
    .filter(one => one !== file && one.startsWith(`${name}@`) && SUFFIX.test(one.slice(name.length + 1)))
    .sort()
  const kept = others
    .filter(one => !one.endsWith('.part'))
    .reverse()
    .slice(0, keep - 1)
  for (const one of others) if (!kept.includes(one)) await rm(join(directory, one), { force: true })
  return path
}
