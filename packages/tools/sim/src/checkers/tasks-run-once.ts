/**
 * No attempt of a task runs twice, a target runs the tasks of a queue in order, and every task that counts as done was
 * run. Pure.
 */
import type { Checker, Observation } from '../history.ts'

type Ran = Observation & { readonly type: 'ran' }
const keyOf = (task: string, target: string, attempt: number): string => `${task}/${target}#${attempt}`

export function tasksRunOnce (): Checker {
  const ran = new Map<string, Ran>()
  return {
    name: 'tasks-run-once',
    check (seen) {
      if (seen.type === 'ran') {
        const key = keyOf(seen.task, seen.target, seen.attempt)
        const before = ran.get(key)
        ran.set(key, seen)
        return before === undefined ? null : `an attempt runs once; ${key} ran on ${before.node} and on ${seen.node}`
      }
      return seen.type === 'accounted' ? checkFinalTasks(seen, ran) : null
    }
  }
}

function checkFinalTasks (
  { tasks }: Observation & { readonly type: 'accounted' },
  ran: ReadonlyMap<string, Ran>
): string | null {
  for (const { id, rows } of tasks) {
    for (const { target, state, attempt } of rows) {
      if (state === 'begun') return `every attempt ends; ${keyOf(id, target, attempt)} is still begun`
      if (state === 'done' && !ran.has(keyOf(id, target, attempt)))
        return `a task that is done was run; ${keyOf(id, target, attempt)} was not`
    }
  }
  const places = new Map(tasks.map(({ id, queue }, at) => [id, { queue, at }] as const))
  const last = new Map<string, { readonly at: number, readonly task: string }>()
  for (const { task, target } of ran.values()) {
    const { queue, at } = places.get(task) ?? { queue: '', at: 0 }
    if (queue === '') continue
    const before = last.get(`${queue}/${target}`)
    if (before !== undefined && before.at > at)
      return `a target runs the tasks of a queue in order; ${target} ran ${task} after ${before.task}`
    last.set(`${queue}/${target}`, { at, task })
  }
  return null
}
