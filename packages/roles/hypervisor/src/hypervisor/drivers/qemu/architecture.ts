/** How this node runs guests. */
import { canOpen, chooseAccelerator } from './accelerator.ts'
import { ARCHITECTURES, type Architecture, type StartOptions } from './command-line.ts'

export function architecture (): Architecture {
  const found = ARCHITECTURES[process.arch]
  if (found === undefined) throw new Error(`the driver qemu does not know the processor architecture ${process.arch}`)
  return found
}

export async function startOptions (): Promise<StartOptions> {
  const accelerator = await chooseAccelerator()
  return { architecture: architecture(), accelerator, vhost: accelerator === 'kvm' && canOpen('/dev/vhost-net') }
}
