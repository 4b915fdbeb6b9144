import { agentFlagsHelp } from './config/agent-flags.ts';

export const agentSummary =
  "Run an agent: a member of a cluster, with Serf's RPC port and event handlers.";

/** Returns the whole help text, with a final newline. */
export function agentHelp(): string {
  return `Usage: folkmoot agent [flags]

${agentSummary}
Flags override environment variables (FOLKMOOT_*), which override files. Flags take one dash or two, as
-flag=value or -flag value. SIGINT makes the agent leave the cluster and exit. SIGHUP reloads its files.

Flags:
${agentFlagsHelp()}
Examples:
  folkmoot agent -node=web-1 -bind=10.0.0.5 -tag role=web -join=10.0.0.1
      a member of the cluster of 10.0.0.1, whose key is in FOLKMOOT_ENCRYPT_KEY
  folkmoot agent -config-dir=/etc/folkmoot -event-handler=member-failed=/usr/local/bin/page
      configured by files, which may be those of a Serf agent; runs a script when a member fails
`;
}

export const validateSummary = "Check an agent's flags, variables and files without starting it.";

export function validateHelp(): string {
  return `Usage: folkmoot validate [flags] [path...]

${validateSummary}
It takes the flags of folkmoot agent. A path is a configuration file or directory.
Exit code 1 if the agent would refuse the configuration. Warnings go to standard error.
With -elsewhere, a host name, interface or address that this machine lacks is only a warning.

Flags:
${agentFlagsHelp()}
Examples:
  folkmoot validate /etc/folkmoot && systemctl reload folkmoot
      reload only if the files are valid
`;
}
