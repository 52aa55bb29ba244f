/**
 * Keeps replicas with their data in host paths. Such a replica never moves, and its hint is binding, because the
 * deployer has recorded that node. Without a hint, it joins the replicas of its application that write to the same
 * path, so that they share their files as they do under Docker. Pure.
 */
import { pathsOverlap } from '@hivemind/contracts'
import { type Declared, hasNode, type Vm } from '../../shared/vm.ts'
import { tiedPathsOf } from '../cluster/replicas.ts'
import type { Host, PlacementView } from '../view.ts'
import { matchesTags } from './feasibility.ts'

interface Writer {
  readonly node: string
  readonly paths: readonly string[]
}

export class HostPaths {
  readonly #hosts: PlacementView['hosts']
  /** By application. */
  readonly #writers = new Map<string | undefined, Writer[]>()

  constructor(hosts: PlacementView['hosts']) {
    this.#hosts = hosts
  }

  /** Count a guest on a node. */
  add(node: string, vm: Vm): void {
    const paths = tiedPathsOf(vm)
    if (paths.length === 0) return
    const writers = this.#writers.get(vm.replica?.application) ?? []
    writers.push({ node, paths })
    this.#writers.set(vm.replica?.application, writers)
  }

  refusals(vm: Declared, { id }: Host): readonly string[] {
    const paths = tiedPathsOf(vm)
    if (paths.length === 0) return []
    const own = hasNode(vm) ? vm.parent : vm.hint
    const [first, ...others] = own === '' ? this.#nodesOfOtherWriters(vm, paths) : [own]
    if (first === undefined || [first, ...others].includes(id)) return []
    return [`the data in ${paths.join(', ')} is on ${this.#hosts.get(first)?.name ?? 'a node that has left'}`]
  }

  /** A constraint may give a service its own copy of the path on another node. */
  #nodesOfOtherWriters(vm: Declared, paths: readonly string[]): readonly string[] {
    return (this.#writers.get(vm.replica?.application) ?? [])
      .filter(writer => pathsOverlap(writer.paths, paths))
      .flatMap(({ node }) => this.#hosts.get(node) ?? [])
      .filter(host => matchesTags(vm, host))
      .map(({ id }) => id)
  }
}
