/**
 * Goal: a whole site passes the end of a month and its first expiries without a loss. Method: the first weeks of
 * `npm run torture -- --calendar`.
 *
 * Roles: backup, certificates, deployer, fleet, hypervisor, nginx, notifier, ssh-proxy.
 */
import t from 'tap'
import { enterOwnNetwork } from '../rig/index.ts'
import { calendarUnavailable, tortureCalendar } from '../torture/calendar/run.ts'

const skip = calendarUnavailable()
if (skip === false) enterOwnNetwork({ hidesMounts: true })

t.test('the first weeks of the calendar take nothing away', { skip }, async t => {
  const lines: string[] = []
  const failures = await tortureCalendar(line => lines.push(line), 'short')
  t.strictSame(failures, [], 'nothing fails', { report: lines.join('\n') })
})
