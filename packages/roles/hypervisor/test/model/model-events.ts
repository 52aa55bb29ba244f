/** What happens at random in the model of `guest-model.ts`: orders, and crashes of all kinds. */
import { deprovision, provision, reboot, shutdown, start, stop } from '../../src/placement/guests/orders.ts'
import { ClusterCapacity } from '../../src/placement/scheduler/rank.ts'
import type { Model, Random } from './guest-model.ts'

const ROOMS = new ClusterCapacity({ hosts: new Map(), vms: new Map() })

function order(model: Model, random: () => number): void {
  const { vm } = model
  const choice = random()
  if (choice < 0.3) model.order(start(ROOMS)(vm))
  else if (choice < 0.4 && vm.wanted === 'running') model.order(reboot(vm))
  else if (choice < 0.5) model.order(random() < 0.5 ? stop(vm) : shutdown(vm))
  else if (choice < 0.55 && vm.installed && vm.parent !== '') model.order(provision(vm))
  else if (choice < 0.58 && vm.wanted === 'stopped' && vm.moveTo === '' && model.parent?.running === null)
    model.order(deprovision(vm))
  else if (choice < 0.92 && vm.parent !== '' && vm.moveTo === '' && vm.installed) {
    const others = model.nodes.filter(({ id }) => id !== vm.parent)
    model.order({ moveTo: others[Math.floor(random() * others.length)]?.id ?? '', move: vm.move + 1 })
  } else if (choice < 0.96 && vm.moveTo !== '') model.order({ moveTo: '' })
}

/** Its node is removed from the cluster, and is back. */
function removeParent(model: Model): void {
  const { whenLost, installed, install } = model.vm
  if (whenLost === 'wait' && installed && model.parent?.record.install === install)
    model.order({ parent: '', moveTo: '' })
}

/** `placement` or one node does a step. */
export function turn(model: Model, random: Random): void {
  if (random() < 0.3) return model.place()
  const node = model.nodes[Math.floor(random() * 3)]
  if (node !== undefined) model.advance(node)
}

/** Inject a random order or fault. Most calls do nothing. */
export function disturb(model: Model, random: Random): void {
  const node = model.nodes[Math.floor(random() * 3)]
  const chance = random()
  if (node === undefined || chance > 0.06) return
  if (chance < 0.02) order(model, random)
  else if (chance < 0.04) model.crash(node)
  else if (chance < 0.045) model.reboot(node)
  else if (chance < 0.047) model.end(node)
  else if (chance < 0.051) node.isReachable = !node.isReachable
  else if (chance < 0.056) {
    // Somebody switches it on again.
    if (node.isOff) node.isOff = false
    else model.fence(node)
  } else if (chance < 0.057) removeParent(model)
}
