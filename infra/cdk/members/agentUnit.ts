/**
 * The systemd unit of the agent. It runs as root, because it installs etcd's unit and changes the owner of files.
 * Capabilities and access to the file system are limited to what it needs (systemd.exec(5); Amazon Linux 2023 has
 * systemd 252).
 */

/**
 * Writable paths: the data volume, the releases and the unit of etcd. State, log and socket have separate directories.
 * The volume is named by its parent, because systemd does not start a unit if such a path gives EIO (226/NAMESPACE).
 */
export const agentWrites = ['/var/lib', '/opt/etcd/releases', '/etc/systemd/system'] as const;

/**
 * The unit does not depend on the data volume: the agent reports its loss, and has the instance replaced.
 * `MemoryDenyWriteExecute` is not set, because a Node with its compiler needs such memory. Neither is `UMask`, because
 * etcd's user runs the releases that the agent unpacks.
 */
export const agentUnit = `[Unit]
Description=etcd agent
After=network-online.target
Wants=network-online.target
# A shutdown stops the agent first. This reference also makes systemd keep etcd's exit status.
After=etcd.service
# However often it ends, it is started again.
StartLimitIntervalSec=0

[Service]
ExecStart=/usr/local/bin/etcd-agent run
Restart=always
RestartSec=1
# etcd is a unit of its own: stopping or restarting the agent leaves it alone.
KillMode=process
# A child that needs too much memory fails alone, and the agent reports it.
OOMPolicy=continue
# Its socket: for root alone.
RuntimeDirectory=etcd-agent
RuntimeDirectoryMode=0700
RuntimeDirectoryPreserve=yes
StateDirectory=etcd-agent
StateDirectoryMode=0700
LogsDirectory=etcd-agent
LogsDirectoryMode=0750
NoNewPrivileges=yes
ProtectSystem=strict
ReadWritePaths=${agentWrites.join(' ')}
ProtectHome=yes
PrivateTmp=yes
PrivateDevices=yes
ProtectClock=yes
ProtectHostname=yes
ProtectKernelTunables=yes
ProtectKernelModules=yes
ProtectKernelLogs=yes
ProtectControlGroups=yes
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
LockPersonality=yes
# The data directory is etcd's, and etcd's alone: handing it over, and reading and moving what is in it.
CapabilityBoundingSet=CAP_CHOWN CAP_DAC_OVERRIDE CAP_DAC_READ_SEARCH CAP_FOWNER
SystemCallArchitectures=native
SystemCallFilter=@system-service
SystemCallFilter=~@privileged
SystemCallFilter=@chown
SystemCallErrorNumber=EPERM

[Install]
WantedBy=multi-user.target
`;
