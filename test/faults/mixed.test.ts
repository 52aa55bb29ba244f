/**
 * Goal: a whole site obeys the laws of the mixed run through a release, and a power cut of its database. Method: the
 * run of `npm run torture -- --mixed`, with a few fixed steps.
 *
 * Roles: backup, deployer, dns, hypervisor, nginx, ssh-proxy.
 */
import t from 'tap'
import { enterOwnNetwork } from '../rig/index.ts'
import { mixedUnavailable, tortureMixed } from '../torture/mixed/run.ts'
import { parseSteps } from '../torture/mixed/steps.ts'

const STEPS = `
  apply good
  apply misnamed
  fault partition holder
  wait 8
  heal partition holder
  fault power db
  settle
`

const skip = mixedUnavailable()
if (skip === false) enterOwnNetwork({ hidesMounts: true })

t.test('a short list of commands and faults breaks no law', { skip }, async t => {
  const lines: string[] = []
  const failures = await tortureMixed(line => lines.push(line), { steps: parseSteps(STEPS) })
  t.strictSame(failures, [], 'nothing fails', { report: lines.join('\n') })
})
