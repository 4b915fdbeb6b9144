/** The command line of the agent, read as Go would, and the environment. */

import { describe, expect, it } from 'vitest';

import { agentFlagsHelp, parseAgentFlags } from '../../../../src/agent/config/agent-flags.ts';
import {
  readEnvironment,
  unknownVariables,
  wrappedVariables,
} from '../../../../src/agent/config/config-environment.ts';
import type { ConfigKey } from '../../../../src/agent/config/config-key.ts';
import { configKeys, environmentName } from '../../../../src/agent/config/config-keys.ts';
import { mergeSources } from '../../../../src/agent/config/config-source.ts';

const flags = (...args: readonly string[]) =>
  mergeSources([], [], parseAgentFlags(args).flags).config;

describe('flags', () => {
  it('have one dash or two, and their value behind = or a blank', () => {
    const expected = { nodeName: 'a', bind: '[::1]:7946' };
    expect(flags('-node=a', '-bind', '[::1]:7946')).toEqual(expected);
    expect(flags('--node', 'a', '--bind=[::1]:7946')).toEqual(expected);
  });

  // Go: TestAgent_UnmarshalTags, TestAppendSliceValueSet
  it('that can be repeated accumulate their values, and are not split at commas', () => {
    const config = flags(
      '-join=a',
      '-join',
      'b',
      '-event-handler=member-join,member-leave=x.sh',
      '-tag',
      'dc=a,b',
      '-tag=note=x=y',
      '-tag=empty=',
    );
    expect(config).toEqual({
      startJoin: ['a', 'b'],
      eventHandlers: ['member-join,member-leave=x.sh'],
      tags: new Map([
        ['dc', 'a,b'],
        ['note', 'x=y'],
        ['empty', ''],
      ]),
    });
  });

  it('that are switches take their value behind = only', () => {
    expect(flags('-replay', '-rejoin=false', '-node', 'a')).toEqual({
      replayOnJoin: true,
      rejoinAfterLeave: false,
      nodeName: 'a',
    });
  });

  it.each([
    [['-rejoin', 'true', '-node=a'], '-rejoin', 'Write a boolean as -rejoin=true.'],
    [
      ['-encrypt=', 'c2VjcmV0=', '-node=a'],
      '-encrypt',
      'put quotes around a value that has spaces.',
    ],
    [['-node', 'a', '--', '-replay'], '-node', 'put quotes around a value that has spaces.'],
    [['agent.json'], 'the first argument', 'write -config-file=….'],
  ])('refuse the stray word in %j, and show no secret', (args, where, remedy) => {
    expect(() => parseAgentFlags(args)).toThrow(new RegExp(`^${where}: .*not a flag.*${remedy}$`));
    expect(() => parseAgentFlags(args)).not.toThrow('c2VjcmV0');
  });

  it('keep the order of configuration files and directories', () => {
    const { files } = parseAgentFlags(['-config-file=b', '-config-dir', 'a', '-config-file=c']);
    expect(files).toEqual(['b', 'a', 'c']);
  });

  it('with an empty value are ignored, but an empty path is refused', () => {
    expect(parseAgentFlags(['-retry-interval=']).flags).toEqual([]);
    const text = /^-config-file: it has no path\. Write -config-file=/;
    expect(() => parseAgentFlags(['-config-file='])).toThrow(text);
  });

  it('can ask for help', () => {
    expect(parseAgentFlags(['-node=a', '-h']).help).toBe(true);
    expect(parseAgentFlags(['--help']).help).toBe(true);
  });

  // Go: TestAgent_UnmarshalTagsError
  it.each([
    [['-bogus'], /-bogus: there is no such flag\. For a list, run: folkmoot agent --help/],
    [
      ['-rpc-auth=x'],
      /set this in a file, as rpc_auth, or in the environment, as FOLKMOOT_RPC_AUTH/,
    ],
    [['-encrypt-key=x'], /-encrypt-key: there is no such flag\. Did you mean -encrypt\?/],
    [['-advertize=x'], /Did you mean -advertise\?/],
    [['-server'], /-server: this is a flag of Consul's agent/],
    [['-node'], /-node: it needs a value: -node=…/],
    [['-tag=x'], /-tag: 'x' is not a tag\. Write it as key=value/],
    [['-tag=='], /is not a tag/],
    [['-tag==x'], /is not a tag/],
    [['-tag='], /is not a tag/],
    [['-protocol=five'], /"five" is not a whole number/],
    [['-replay=maybe'], /"maybe" is neither true nor false/],
    [['-retry-interval=30'], /"30" is not a duration/],
  ])('%j are refused', (args, text) => {
    expect(() => parseAgentFlags(args)).toThrow(text);
  });

  it('are all in the help, each with what it is for', () => {
    const help = agentFlagsHelp();
    const keys = Object.values<ConfigKey>(configKeys);
    const names = keys.flatMap(({ flag }) => (flag === undefined ? [] : [flag]));
    expect(names.length).toBeGreaterThan(30);
    const without = names.filter((name) => !new RegExp(`^  -${name}[= ].*\\S$`, 'm').test(help));
    expect(without).toEqual([]);
    expect(help).toContain('-config-dir');
  });
});

describe('the environment', () => {
  const read = (environment: Record<string, string>) =>
    mergeSources([], readEnvironment(environment), []).config;

  it('can set the same keys as files, each with one variable', () => {
    expect(
      read({
        FOLKMOOT_NODE_NAME: 'a',
        FOLKMOOT_RPC_AUTH: 'secret',
        FOLKMOOT_PROTOCOL: '5',
        FOLKMOOT_RETRY_INTERVAL: '1m',
        FOLKMOOT_LEAVE_ON_TERMINATE: 'T',
        FOLKMOOT_START_JOIN: '[::1]:7946, 10.0.0.1',
        FOLKMOOT_TAGS: 'role=web,dc=east',
        FOLKMOOT_SERVICES: '[{"service": "log", "port": 80}]',
        FOLKMOOT_MDNS: '{"disable_ipv4": true}',
        FOLKMOOT_BIND: '',
        OTHER: 'x',
      }),
    ).toEqual({
      nodeName: 'a',
      rpcAuth: 'secret',
      protocol: 5,
      retryIntervalMs: 60_000,
      leaveOnTerminate: true,
      startJoin: ['[::1]:7946', '10.0.0.1'],
      tags: new Map([
        ['role', 'web'],
        ['dc', 'east'],
      ]),
      services: [{ service: 'log', port: 80 }],
      mdns: { disableIpv4: true },
    });
  });

  it('separates handlers by line breaks, because their filters have commas', () => {
    const value = 'member-join,member-leave=x.sh\nuser:deploy=y.sh\n';
    expect(read({ FOLKMOOT_EVENT_HANDLERS: value })).toEqual({
      eventHandlers: ['member-join,member-leave=x.sh', 'user:deploy=y.sh'],
    });
  });

  it('takes lists and tags as JSON too', () => {
    expect(read({ FOLKMOOT_START_JOIN: '["a,b"]', FOLKMOOT_TAGS: '{"dc": "a,b"}' })).toEqual({
      startJoin: ['a,b'],
      tags: new Map([['dc', 'a,b']]),
    });
  });

  it('names the variable that is not valid', () => {
    expect(() => read({ FOLKMOOT_PROTOCOL: 'x' })).toThrow(/^FOLKMOOT_PROTOCOL: "x" is not a/);
    expect(() => read({ FOLKMOOT_SERVICES: '[' })).toThrow(
      /^FOLKMOOT_SERVICES: this is not valid JSON/,
    );
    expect(() => read({ FOLKMOOT_REGISTRY: '2' })).toThrow(/^FOLKMOOT_REGISTRY: "2" is neither/);
  });

  it('may come from files with Unix or Windows line endings', () => {
    expect(read({ FOLKMOOT_RPC_AUTH: 'secret\n', FOLKMOOT_PROTOCOL: '5\r\n' })).toEqual({
      rpcAuth: 'secret',
      protocol: 5,
    });
    expect(read({ FOLKMOOT_RPC_AUTH: '\n' })).toEqual({});
  });

  it.each([
    ['FOLKMOOT_ENCRYPT', 'FOLKMOOT_ENCRYPT_KEY'],
    ['FOLKMOOT_KEY', 'FOLKMOOT_ENCRYPT_KEY'],
    ['FOLKMOOT_JOIN', 'FOLKMOOT_START_JOIN'],
    ['FOLKMOOT_TAG', 'FOLKMOOT_TAGS'],
    ['FOLKMOOT_SNAPSHOT', 'FOLKMOOT_SNAPSHOT_PATH'],
    ['FOLKMOOT_KEYRING_FLIE', 'FOLKMOOT_KEYRING_FILE'],
  ])('warns of the unknown variable %s, and suggests %s', (name, meant) => {
    expect(unknownVariables({ [name]: 'x', OTHER: 'y' })).toEqual([
      `There is no variable ${name}: it has no effect. Did you mean ${meant}?`,
    ]);
  });

  it('does not warn of Folkmoot’s other variables, or of those that Kubernetes sets for a service', () => {
    const variables = Object.keys(configKeys).map((name) => environmentName(name as 'bind'));
    const services = {
      FOLKMOOT_SERVICE_HOST: '10.0.0.1',
      FOLKMOOT_SERVICE_PORT_GOSSIP: '7946',
      FOLKMOOT_PORT: 'tcp://10.0.0.1:7946',
      FOLKMOOT_PORT_7946_TCP: 'tcp://10.0.0.1:7946',
      FOLKMOOT_RPC_PORT_7373_TCP_ADDR: '10.0.0.1',
    };
    expect(
      unknownVariables({
        ...services,
        ...Object.fromEntries(variables.map((name) => [name, 'x'])),
      }),
    ).toEqual([]);
    expect(unknownVariables({ FOLKMOOT_PORT: '7946' })).toHaveLength(1);
  });

  it('does not split a source of seeds at its commas', () => {
    const k8s = 'provider=k8s label_selector="a=b,c=d"';
    const [{ config } = { config: {} }] = readEnvironment({
      FOLKMOOT_RETRY_JOIN: `10.0.0.1, a.example, ${k8s}\nexec=peers a,b`,
    });
    expect(config).toEqual({ retryJoin: ['10.0.0.1', 'a.example', k8s, 'exec=peers a,b'] });
  });

  it('warns of quotes and blanks that Docker leaves around texts, and shows no secret', () => {
    const variables = {
      FOLKMOOT_RPC_AUTH: '"hunter2"',
      FOLKMOOT_TAGS: "'role=web'",
      FOLKMOOT_ZONE: 'eu-1 ',
      FOLKMOOT_NODE_NAME: `it's "web"`,
      FOLKMOOT_RETRY_JOIN: '["10.0.0.1"]',
      FOLKMOOT_EVENT_HANDLERS: '"/opt/my script.sh"',
    };
    expect(wrappedVariables(variables)).toEqual([
      'FOLKMOOT_TAGS has quotes around its value, which count as part of it. Drop them.',
      'FOLKMOOT_RPC_AUTH has quotes around its value, which count as part of it. Drop them.',
      'FOLKMOOT_ZONE has blanks around its value, which count as part of it. Drop them.',
    ]);
  });

  it('has a variable for every key', () => {
    const names = Object.keys(configKeys) as (keyof typeof configKeys)[];
    expect(new Set(names.map(environmentName)).size).toBe(names.length);
  });
});
