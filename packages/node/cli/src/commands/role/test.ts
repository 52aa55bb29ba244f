/** `hivemind role test PATH`. */
import { rmSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { EXIT } from '@hivemind/base'
import { defineCommand, temporaryDirectory } from '@hivemind/command'
import { renderTable } from '@hivemind/command/output'
import { DECLARE, undeclaredText } from './role-checks.ts'
import { roleTool } from './role-tool.ts'

interface RoleTestResult {
  readonly name: string
  readonly version: string
  readonly undeclared: readonly string[]
  readonly findings: ReadonlyArray<{
    readonly check: string
    readonly sample: number
    readonly ok: boolean
    readonly reason: string
  }>
}

async function testRole (path: string): Promise<RoleTestResult> {
  const directory = temporaryDirectory('role', dirname(path))
  try {
    return await roleTool<RoleTestResult>(['test', path], { TMPDIR: directory })
  } finally { rmSync(directory, { recursive: true, force: true }) }
}

export const roleTest = defineCommand({
  name: 'role test',
  about: 'Test a role in isolation: the role contract, and its own tests.',
  details: 'This works without an agent. The role runs with each of its samples and has real side effects, so choose ' +
    'samples that are safe. Exit code 10 means that a check failed.',
  examples: ['hivemind role test ./pages', 'hivemind role test /opt/roles/pages --json'],
  operands: [{ name: 'PATH', about: 'File or directory of a role.' }],
  options: {},
  async run ({ operands: [path = ''] }, context) {
    const item = await testRole(resolve(path))
    context.output.show({
      kind: 'RoleTried',
      item,
      text: style =>
        renderTable(
          {
            columns: [
              { title: 'CHECK' },
              { title: 'SAMPLE', right: true },
              { title: 'RESULT' },
              { title: 'REASON', cut: true }
            ],
            rows: item.findings.map(({ check, sample, ok, reason }) => [
              check,
              sample,
              { text: ok ? 'ok' : 'failed', paint: ok ? 'green' : 'red' },
              reason.split('\n').at(-1) || '-'
            ]),
            empty: 'no checks'
          },
          style
        )
    })
    if (item.undeclared.length > 0) context.progress.print(`warning: ${undeclaredText(item.undeclared)}. ${DECLARE}`)
    return item.findings.every(({ ok }) => ok) ? EXIT.ok : EXIT.partial
  }
})
