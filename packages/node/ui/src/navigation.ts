/** The address in the browser, which has all that decides what a page shows. */
import { Cell, useCell } from './cell.ts'
import { hrefOf, hrefOfTab, parseAddress } from './model/address.ts'

export const address = new Cell(parseAddress(location.hash))

export function readAddress(): void {
  address.set(parseAddress(location.hash))
}

/** State that is kept in the address, such as a filter. A change makes no step in the browser's history. */
export function useParameter(key: string): readonly [string, (value: string) => void] {
  return [
    useCell(address).parameters[key] ?? '',
    value => {
      address.set({ ...address.value, parameters: { ...address.value.parameters, [key]: value } })
      const { section, name, tab, parameters } = address.value
      try {
        history.replaceState(null, '', tab ? hrefOfTab(name, tab, parameters) : hrefOf(section ?? '', name, parameters))
      } catch {} // Safari limits how often a page may do that, and people type faster.
    }
  ]
}
