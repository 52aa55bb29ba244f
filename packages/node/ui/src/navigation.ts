/** The address in the browser, which has all that decides what a page shows. */
import { Cell, useCell } from './cell.ts'
import { hrefOf, parseAddress } from './model/address.ts'

export const address = new Cell(parseAddress(location.hash))

export function readAddress (): void { address.set(parseAddress(location.hash)) }

/** State that is kept in the address, such as a filter. A change makes no step in the browser's history. */
export function useParameter (key: string): readonly [string, (value: string) => void] {
  return [useCell(address).parameters[key] ?? '', value => {
    const { section, name, parameters } = address.value
    address.set({ section, name, parameters: { ...parameters, [key]: value } })
    try {
      history.replaceState(null, '', hrefOf(section ?? '', name, address.value.parameters))
    } catch {} // Safari limits how often a page may do that, and people type faster.
  }]
}
