/**
 * The editor that vipw(8) runs while it has locked the accounts.
 *
 * Its arguments are the comment of our accounts, a JSON file with their names and the last uid, and the file to edit.
 */
import { readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { replaceFileSync } from '@hivemind/system'
import { editAccounts, type WantedAccounts } from './passwd.ts'

const [comment = '', file = '', passwd = ''] = process.argv.slice(2)
const { mtimeMs } = statSync(passwd)
const { names, lastUid } = JSON.parse(readFileSync(file, 'utf8')) as WantedAccounts
const edited = editAccounts(readFileSync(passwd, 'utf8'), comment, names, lastUid)
replaceFileSync(file, JSON.stringify({ names, lastUid: edited.lastUid }))
writeFileSync(passwd, edited.passwd, { flush: true }) // vipw renames this file to /etc/passwd.
// vipw drops the edit if the time of the change is the same second as before.
const seconds = Math.max(Date.now(), mtimeMs) / 1_000 + 1
utimesSync(passwd, seconds, seconds)
