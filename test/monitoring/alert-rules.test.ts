/** Goal: the shipped rules give the start of an agent a minute, and no other warning. Method: Debian's promtool. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import t from 'tap'
import { unavailable } from '../rig/cleanup.ts'

const RULES = join(import.meta.dirname, '../../packaging/monitoring/hivemind.rules.yml')

const warning = (type: string, object: string, values: string) => ({
  series: `hivemind_problem{role="",type="${type}",object="${object}",severity="warning"}`,
  values
})

const firingAt = (time: string, alerts: Readonly<Record<string, string>>) => ({
  eval_time: time,
  expr: 'count by (object, alertname) (ALERTS{alertstate="firing",object!=""})',
  exp_samples: Object.entries(alerts).map(([object, name]) => ({
    labels: `{alertname="${name}",object="${object}"}`,
    value: 1
  }))
})

t.test('an unconfirmed node fires after a minute, and others at once', { skip: unavailable('promtool') }, async t => {
  const others = { 'role/nginx': 'HivemindProblem', 'node/c': 'HivemindProblem' }
  const directory = t.testdir({
    'cases.yml': JSON.stringify({
      rule_files: [RULES],
      evaluation_interval: '15s',
      tests: [
        {
          interval: '15s',
          input_series: [
            warning('unconfirmed', 'node/a', '1 1 stale'),
            warning('unconfirmed', 'node/b', '1x5'),
            warning('unconfirmed', 'role/nginx', '1x5'),
            warning('running-out', 'node/c', '1x5')
          ],
          promql_expr_test: [
            firingAt('0s', others),
            firingAt('45s', others),
            firingAt('1m', { ...others, 'node/b': 'HivemindStartUnconfirmed' })
          ]
        }
      ]
    })
  })
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', join(directory, 'cases.yml')])
  t.equal(status, 0, `${stdout}${stderr}`)
})
