/** Goal: a task for any one holder goes to the holder that runs the fewest. */
import type { Index } from '@hivemind/base'
import t from 'tap'
import { type Control, fenceOf, taskAssignments } from '../../src/index.ts'
import { apply, asking, enabling, founded } from '../fixtures/entries.ts'

const NAMES = ['a', 'b', 'c'] as never[]

function threeHolders(): Control {
  const control = founded()
  for (const [at, name] of NAMES.slice(1).entries()) {
    apply(control, 'join-requested', asking(`J${at}`, name))
    apply(control, 'join-approved', { request: `J${at}`, by: 'operator' })
  }
  apply(control, 'role-enabled', enabling('web', { holders: 0 }))
  return control
}

function add(control: Control, id: string, members: never[] = [], role = 'web'): void {
  const any = members.length === 0
  apply(control, 'task-added', {
    id,
    role,
    action: 'fill',
    input: {},
    members,
    any,
    queue: '',
    holds: false,
    triesMax: 1
  })
}

function occupy(control: Control, id: string, member: never): void {
  add(control, id, [member])
  apply(control, 'task-begun', {
    task: id,
    target: member,
    attempt: 1,
    member,
    fence: fenceOf(control, 'web', member) as Index
  })
}

/** How many waiting tasks each holder would start. */
const turns = (control: Control): number[] =>
  NAMES.map(name => taskAssignments(control, name).next.filter(({ turn }) => turn).length)

t.test('the idle holder gets the task, whatever its index in the log', async t => {
  for (const skipped of [0, 1, 2]) {
    const control = threeHolders()
    for (let at = 0; at <= skipped; at++) occupy(control, `A${at}`, 'a' as never)
    occupy(control, 'C', 'c' as never)
    add(control, 'T')
    t.same(turns(control), [0, 1, 0])
  }
})

t.test('one holder has the turn, also when a task of a role waits that only some of them hold', async t => {
  for (const skipped of [0, 1, 2]) {
    const control = threeHolders()
    apply(control, 'role-enabled', enabling('mail', { holders: 0, members: ['a' as never] }))
    for (let at = 0; at <= skipped; at++) add(control, `M${at}`, [], 'mail')
    add(control, 'T')
    const starting = NAMES.filter(name =>
      taskAssignments(control, name).next.some(({ task, turn }) => turn && task.id === 'T')
    )
    t.equal(starting.length, 1)
  }
})

t.test('tasks that wait together even out the load', async t => {
  const control = threeHolders()
  for (const id of ['A1', 'A2']) occupy(control, id, 'a' as never)
  for (let at = 0; at < 7; at++) add(control, `T${at}`)
  t.same(turns(control), [1, 3, 3])
})
