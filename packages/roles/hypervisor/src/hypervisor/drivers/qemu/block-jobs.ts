/** Lists, awaits and cancels the block jobs with which QEMU copies disks, for snapshots and for live migrations. */

import * as z from 'zod'
import type { Qmp, QmpEvent } from './qmp.ts'

const jobs = z.array(z.object({ device: z.string(), offset: z.int(), len: z.int(), ready: z.boolean() }))

export async function listJobs(qmp: Qmp, prefix: string): Promise<z.output<typeof jobs>> {
  return jobs.parse(await qmp.execute('query-block-jobs')).filter(({ device }) => device.startsWith(prefix))
}

async function removeNodes(qmp: Qmp, prefix: string): Promise<void> {
  for (const name of await nodeNames(qmp, prefix)) await qmp.execute('blockdev-del', { 'node-name': name })
}

const nodes = z.array(z.object({ 'node-name': z.string().optional() }))

async function nodeNames(qmp: Qmp, prefix: string): Promise<readonly string[]> {
  const found = nodes.parse(await qmp.execute('query-named-block-nodes', { flat: true }))
  return found.map(({ 'node-name': name = '' }) => name).filter(name => name.startsWith(prefix))
}

/**
 * End all copies, complete or not. The guest goes on with its own disks, even if the other node has stopped.
 *
 * @param prefix - what the names of their jobs and targets begin with
 */
export async function dropJobs(qmp: Qmp, wait: () => Promise<void>, prefix: string): Promise<void> {
  const names = await nodeNames(qmp, prefix)
  if (names.length === 0) return
  // Close the connections: a job waits for answers to what it has sent.
  const instances = names.map(name => ({ type: 'block-node', 'node-name': name }))
  await qmp.execute('yank', { instances }).catch(() => {})
  for (const { device } of await listJobs(qmp, prefix))
    await qmp.execute('block-job-cancel', { device, force: true }).catch(() => {}) // The job may have ended just now.
  while ((await listJobs(qmp, prefix)).length > 0) await wait()
  await removeNodes(qmp, prefix)
}

/** Collects the ends of jobs, because a job may end before the caller waits for it. */
export class JobEnds {
  readonly #events = new Map<string, PromiseWithResolvers<QmpEvent>>()
  readonly #stop: () => void
  readonly #qmp: Qmp

  constructor(qmp: Qmp) {
    this.#qmp = qmp
    this.#stop = qmp.listen(event => {
      if (event.event === 'BLOCK_JOB_COMPLETED' || event.event === 'BLOCK_JOB_CANCELLED')
        this.#get(String(event.data['device'])).resolve(event)
    })
  }

  #get(job: string): PromiseWithResolvers<QmpEvent> {
    const present = this.#events.get(job) ?? Promise.withResolvers<QmpEvent>()
    this.#events.set(job, present)
    return present
  }

  /** @throws when the job has failed */
  async of(job: string): Promise<void> {
    const end = this.#qmp.closed.then(() => {
      throw new Error('the guest stopped before the snapshot was complete')
    })
    const { event, data } = await Promise.race([this.#get(job).promise, end])
    const problem = data['error'] ?? (event === 'BLOCK_JOB_CANCELLED' ? 'it was cancelled' : undefined)
    if (problem !== undefined) throw new Error(`could not copy a disk: ${problem}`)
  }

  stop(): void {
    this.#stop()
  }
}
