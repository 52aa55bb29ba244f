/** The problems of spares, refreshes, and machines that hold data. Pure. */
import type { Problem } from '@hivemind/role'
import type { PoolRow } from '../pool.ts'
import type { FleetView } from '../view.ts'
import type { Obstacles } from './decision.ts'

export function obstacleProblems ({ name, refresh }: PoolRow, obstacles: Obstacles): readonly Problem[] {
  const about = { object: `pool/${name}`, severity: 'warning' } as const
  const raise = `Raise the maximum or the budget (hivemind pool change ${name} OPTIONS)`
  const cancel = `hivemind pool refresh ${name} --cancel`
  const failure = refresh?.cancelled === true ? undefined : refresh?.failure
  return [
    ...obstacles.spares === undefined ? [] : [{
      ...about, type: 'spares-missing', cause: `pool ${name} has ${obstacles.spares}`,
      remedy: `${raise}, or lower --spares.`
    }],
    ...obstacles.refresh === undefined ? [] : [{
      ...about, type: 'refresh-stopped', cause: `the refresh of pool ${name} waits: ${obstacles.refresh}`,
      remedy: `${raise}, or end it: ${cancel}`
    }],
    ...failure === undefined ? [] : [{
      ...about, type: 'refresh-stopped', cause: `the refresh of pool ${name} has stopped: ${failure}`,
      remedy: `New machines will fail alike. Correct the image or package, and begin again (hivemind pool refresh ${name}), ` +
        `or end it: ${cancel}`
    }]
  ]
}

/** @param wanted - machines that the fleet would delete, and why */
export const dataProblems = (
  wanted: ReadonlyArray<{ readonly name: string, readonly why: string }>, { nodes }: Pick<FleetView, 'nodes'>
): readonly Problem[] => wanted.flatMap(({ name, why }) => {
  const contents = nodes.find(node => node.name === name)?.contents ?? ''
  return contents === '' ? [] : [{
    type: 'machine-holds-data', object: `machine/${name}`, severity: 'warning',
    cause: `machine ${name} is not deleted (${why}), and still costs money: it holds ${contents}`,
    remedy: `Move its guests to other nodes (hivemind node drain ${name}), or delete them and their disks: ` +
      'hivemind vm disks'
  }]
})
