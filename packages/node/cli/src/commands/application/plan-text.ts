/** Shows what an order changes in an application. */
import type { Context } from '@hivemind/command'
import { type Paint, paint, printable, renderTable, sign, type Style } from '@hivemind/command/output'
import type { Plan, ServiceChange } from '@hivemind/contracts'

const PAINTS: Readonly<Record<ServiceChange['action'], Paint>> =
  { add: 'green', change: 'yellow', scale: 'yellow', run: 'yellow', keep: 'dim', remove: 'red' }

export function planText (plan: Plan, style: Style): string {
  const { app, release, changed, services, exposed, needsAdmin, refusals, notes, losses = [] } = plan
  const columns = ['SERVICE', 'ACTION', 'REPLICAS', 'CHANGES'].map(title => ({ title }))
  const rows = services.map(({ service, action, replicas, changes }) =>
    [service, { text: action, paint: PAINTS[action] }, replicas, changes.join(', ')])
  const lines = (word: string, colour: Paint, texts: readonly string[]): readonly string[] =>
    texts.map(text => `${paint(style, colour, `${word}:`)} ${printable(text)}`)
  return [
    paint(style, 'bold', `${app}, release ${release}${changed ? '' : ': nothing changes'}`),
    renderTable({ columns, rows, empty: 'no services' }, style),
    ...lines('exposed', 'bold', exposed.map(({ at, service, port, to }) =>
      `${at} ${sign(style, 'arrow')} ${service}:${port}, to ${to}`)),
    ...lines('note', 'dim', notes),
    ...lines('warning', 'yellow', losses.map(loss => `this deletes ${loss}`)),
    ...lines('needs an admin', 'yellow', needsAdmin),
    ...lines('refused', 'red', refusals)
  ].join('\n')
}

export function showPlan ({ output }: Context, plan: Plan): void {
  output.show({ kind: 'ApplicationPlan', item: plan, text: style => planText(plan, style) })
}
