/** Loads the `warning-types.ts` of all packages, and makes docs/reference/warnings.md from them. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { WarningTypes } from '@hivemind/base'
import { code, page, table } from '../markdown.ts'

const INTRODUCTION = `# Warnings

<!-- Made by \`npm run docs -- --fix\` from the warning-types.ts of each package; edit there. -->

A warning does not change the exit code, and scripts need not read it. A change that would
[lose something](../concepts/losses.md) is refused instead, and a partial result exits with 10.

Each warning has one of three reasons: an \`interruption\`, a \`cost\` in money, time or space, or a \`limit\` of what
hivemind can know or change. Your own roles can [add warnings](role-sdk.md#say-what-a-change-takes-away).`

const TABLE_PATH = /^packages\/[^/]+\/([^/]+)\/src\/(?:.+\/)?warning-types\.ts$/

export async function warningsPage(root: string, paths: readonly string[]): Promise<string> {
  const rows: string[][] = []
  for (const path of paths.toSorted()) {
    const source = TABLE_PATH.exec(path)?.[1]
    if (source === undefined) continue
    const { warningTypes } = (await import(pathToFileURL(join(root, path)).href)) as { warningTypes: WarningTypes }
    for (const [type, { reason, meaning }] of Object.entries(warningTypes))
      rows.push([source, code(type), reason, meaning])
  }
  return page(INTRODUCTION, table(['from', 'warning', 'reason', 'meaning'], rows))
}
