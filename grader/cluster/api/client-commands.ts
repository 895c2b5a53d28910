/*
 * The commands and URLs that connect other clients to a node. On Linux and macOS, every user can list the arguments of every
 * process, so there the password goes into a variable, or through the shell's own `echo`. Windows hides other users'
 * arguments, and its two shells set variables in different ways.
 *
 * The host is never "localhost", because clients would first try its IPv6 address, where another user could be listening.
 */

import { loopback } from "../peer-links.ts";

const isWindows = process.platform === "win32";

/** Returns the command that opens psql on a node. */
export function formatPsqlCommand(port: number, password: string): string {
  return isWindows
    ? `psql "host=${loopback} port=${port} user=workbook password=${password}"`
    : `PGPASSWORD=${password} psql -h ${loopback} -p ${port}`;
}

/** Lists the ways to connect to a node of a SQL store. */
export function listSqlClients(port: number, password: string): string[] {
  return [
    formatPsqlCommand(port, password),
    `For a driver: postgresql://workbook:${password}@${loopback}:${port}/postgres`,
    `For JDBC: jdbc:postgresql://${loopback}:${port}/postgres?password=${password}`,
  ];
}

/** Lists the ways to connect to a node of a key-value store. */
export function listKeyValueClients(port: number, password: string): string[] {
  const redis = isWindows ? `redis-cli -a ${password}` : `REDISCLI_AUTH=${password} redis-cli`;
  // In Windows PowerShell 5.1, plain `curl` is an alias of a different command.
  const curl = isWindows ? `curl.exe -u workbook:${password}` : `echo user=workbook:${password} | curl -K -`;
  return [
    `${redis} -c -p ${port} set x 7`,
    `${curl} --location-trusted ${loopback}:${port}/x`,
    `For a driver: redis://default:${password}@${loopback}:${port}`,
  ];
}
