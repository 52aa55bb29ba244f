/** The commands `hivemind package add` and `package list`. */

import { isAbsolute } from 'node:path'
import { PACKAGE, PACKAGE_NAME } from '@hivemind/contracts'
import { type Ask, type AskContext, type CommandInput, defineAsk } from '@hivemind/role'
import * as z from 'zod'
import type { Config } from './config.ts'
import type { PackageHolder } from './holder.ts'
import { readPackage } from './store.ts'
import type { PackageView } from './view.ts'
import { warningOf } from './warning-types.ts'

type PackageContext = AskContext<Config, PackageView>

async function addPackage(file: string, holder: PackageHolder, context: PackageContext): Promise<object> {
  const { config, resources, dryRun, self, view } = context
  if (!isAbsolute(file)) throw new Error(`"${file}" is not an absolute path; try "$PWD/${file}"`)
  if (config.file !== undefined)
    throw new Error(`the role's settings specify the package ${config.file}; remove "file" from them first`)
  const { sha256, bytes } = dryRun ? await readPackage(file) : await holder.store.add(file)
  if (view.isBehindNat) {
    context.announce(
      warningOf(
        'behind-nat',
        `leaves new machines outside the network of ${self.name} without a package, because ${self.name} is behind ` +
          'NAT; add it on a voter that is not behind NAT'
      )
    )
  }
  const definition = { sha256, bytes }
  const row = await resources.find(PACKAGE.name, PACKAGE_NAME)
  if (row === null) await resources.create(PACKAGE.name, PACKAGE_NAME, { definition })
  else await resources.change(row, { definition })
  return { file, ...definition }
}

const listPackages = ({ served }: PackageHolder, { self, view: { wanted, others } }: PackageContext): object[] =>
  [{ node: self.name, sha256: served }, ...others].map(({ node, sha256 }) => ({
    node,
    sha256,
    state: sha256 === '' ? 'none' : wanted === null || wanted.sha256 === sha256 ? 'ready' : 'old'
  }))

export const asksOf = (holder: PackageHolder): Readonly<Record<string, Ask<Config, PackageView>>> => ({
  'package-add': defineAsk(
    z.strictObject({ file: z.string().describe('Path to the package on this node.') }),
    async ({ file }, context) => await addPackage(file, holder, context),
    { local: true, needs: 'root', dryRun: true, announces: true, audit: ({ file }) => file }
  ),
  'package-list': defineAsk(z.strictObject({}), (_input, context) => listPackages(holder, context), { reads: true })
})

export const commands: Readonly<Record<string, CommandInput>> = {
  'package add': {
    about: 'Add the package that new machines install.',
    details:
      'Run it as root on a voter that holds the role. The file is copied from there to all nodes with the ' +
      'package-server role, and replaces the previous package.',
    examples: ['hivemind package add /srv/hivemind_0.1.2_amd64.deb'],
    arguments: ['file'],
    paths: ['file'],
    columns: ['file', 'sha256', 'bytes']
  },
  'package list': {
    about: 'List the nodes that serve a package to new machines.',
    examples: ['hivemind package list'],
    columns: ['node', 'state', 'sha256']
  }
}
