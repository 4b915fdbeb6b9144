/** Recognises the settings of Consul's own agent, which often lie in the same folder as its service files. */

/** Consul's settings that Folkmoot has under another name. */
const counterparts: ReadonlyMap<string, string> = new Map([
  ['addresses', 'http_addr and dns_addr'],
  ['advertise_addr', 'advertise'],
  ['bind_addr', 'bind'],
  ['ca_file', 'http_ca_file'],
  ['cert_file', 'http_cert_file'],
  ['client_addr', 'http_addr and dns_addr'],
  ['domain', 'dns_domain'],
  ['encrypt', 'encrypt_key'],
  ['key_file', 'http_key_file'],
  ['node_meta', 'tags'],
  ['ports', 'the ports in bind, http_addr and dns_addr'],
  ['retry_max', 'retry_max_attempts'],
]);

/** Consul's other settings. A name that ends in `_` stands for all names that begin with it. */
const others = `
  acl acl_ advertise_addr_ alt_domain auto_config auto_encrypt auto_reload_config autopilot bootstrap bootstrap_expect
  ca_path check_update_interval config_entries connect disable_anonymous_signature disable_host_node_id
  disable_keyring_file disable_remote_exec disable_update_check discovery_max_stale dns_config enable_agent_tls_for_checks
  enable_central_service_config enable_debug enable_local_script_checks gossip_lan gossip_wan http_config license_path
  limits log_file log_json log_rotate_ node_id partition peering performance pid_file primary_datacenter raft_ recursors
  retry_interval_wan retry_join_wan retry_max_wan segment serf_lan serf_wan server server_name start_join_wan telemetry
  tls tls_ translate_wan_addrs ui ui_ unix_sockets verify_ watches`
  .trim()
  .split(/\s+/);

/** Whether a key of a file, or a flag, is a setting of Consul's agent. */
export function isConsulSetting(key: string): boolean {
  const name = key.toLowerCase().replaceAll('-', '_');
  const isNamed = (other: string): boolean =>
    other.endsWith('_') ? name.startsWith(other) : name === other;
  return counterparts.has(name) || others.some(isNamed);
}

/** Says what to do about these settings of Consul's agent. */
export function consulSettingsRemedy(keys: readonly string[]): string {
  const hints = keys.flatMap((key) => {
    const counterpart = counterparts.get(key.toLowerCase());
    return counterpart === undefined ? [] : [` For ${key}, Folkmoot has ${counterpart}.`];
  });
  return `Of Consul's files, Folkmoot reads only services and checks, not the settings of Consul's agent (${keys.join(', ')}).${hints.join('')}`;
}
