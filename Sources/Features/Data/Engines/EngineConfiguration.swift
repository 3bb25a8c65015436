internal import Wire

/// The files that etcd and Patroni read on one node. Their paths are those inside the sandbox of their units.
struct EngineConfiguration {
    let plan: DataPlan
    let node: NodeID

    /// How much of its log the primary keeps in any case.
    static let keptLogBytes: UInt64 = 32 << 20
    private static let tls: [String: ConfigValue] = [
        "cafile": "/config/ca.pem", "certfile": "/config/cert.pem", "keyfile": "/config/key.pem",
    ]

    static func hosts(_ addresses: [NodeID: IPAddress]) -> String {
        addresses.sorted { $0.key < $1.key }.map { "\($1) \(EngineAddress.host(of: $0))\n" }.joined()
            + "127.0.0.1 localhost\n"
    }

    /// - Parameter members: Those of the cluster to join; nil to start a new one. etcd only reads this while it has no data.
    func etcd(joining members: [NodeID]?) -> String {
        let security: ConfigValue = [
            "cert-file": "/config/cert.pem", "key-file": "/config/key.pem", "trusted-ca-file": "/config/ca.pem",
            "client-cert-auth": true,
        ]
        var peerSecurity = security
        // Otherwise it wants a reverse lookup of each client's address to match the certificate.
        if case .table(var fields) = security {
            fields["skip-client-san-verification"] = true
            peerSecurity = .table(fields)
        }
        let cluster = (members ?? [node]).map {
            "\(EngineAddress.name(of: $0))=\(EngineAddress.peerURL(of: $0, in: plan))"
        }
        let settings: ConfigValue = [
            "name": .text(EngineAddress.name(of: node)), "data-dir": "/data/etcd",
            "listen-client-urls": "https://0.0.0.0:\(plan.ports.etcd)",
            "advertise-client-urls": "https://\(EngineAddress.host(of: node)):\(plan.ports.etcd)",
            "listen-peer-urls": "https://0.0.0.0:\(plan.ports.etcdPeer)",
            "initial-advertise-peer-urls": .text(EngineAddress.peerURL(of: node, in: plan)),
            "initial-cluster": .text(cluster.joined(separator: ",")), "initial-cluster-token": .text(plan.generation),
            "initial-cluster-state": members == nil ? "new" : "existing",
            "client-transport-security": security, "peer-transport-security": peerSecurity,
            "enable-grpc-gateway": true,
            // An SD card can stall for a second.
            "heartbeat-interval": 250, "election-timeout": 2500,
            // The log is in memory until a snapshot.
            "snapshot-count": 1000, "auto-compaction-mode": "revision", "auto-compaction-retention": "1000",
            "log-level": "error",
        ]
        return settings.json
    }

    /// - Parameters:
    ///   - nodes: Where Patroni looks for etcd.
    ///   - engines: The tag by which the other nodes see that this one has the newest engines.
    ///   - isPreferred: Whether this node wins an election against another one with the same log.
    func patroni(nodes: [NodeID], engines: String, isPreferred: Bool) -> String {
        let host = EngineAddress.host(of: node)
        func login(_ role: String) -> ConfigValue {
            [
                "username": .text(role), "password": .text(plan.password(of: role)), "sslmode": "verify-ca",
                "sslrootcert": "/config/ca.pem", "sslcert": "/config/cert.pem", "sslkey": "/config/key.pem",
            ]
        }
        let api: [String: ConfigValue] = [
            "listen": "0.0.0.0:\(plan.ports.patroni)", "connect_address": "\(host):\(plan.ports.patroni)",
            "verify_client": "required",
        ]
        let postgres: ConfigValue = [
            "listen": "0.0.0.0:\(plan.ports.postgres)",
            "connect_address": "\(host):\(plan.ports.postgres)",
            "data_dir": "/data/postgres", "pgpass": "/tmp/pgpass", "use_unix_socket": true,
            "use_unix_socket_repl": true,
            "authentication": [
                "superuser": ["username": "postgres"], "replication": login("replicator"), "rewind": login("rewinder"),
            ],
            "basebackup": ["checkpoint": "fast"],
            // With synchronous commits, the primary has all that such a replica has acknowledged.
            "remove_data_directory_on_rewind_failure": true,
            "pg_hba": [
                "local all postgres trust", "local replication replicator trust",
                "hostssl replication replicator all scram-sha-256 clientcert=verify-ca",
                "hostssl postgres rewinder all scram-sha-256 clientcert=verify-ca",
                "host sameuser all .\(EngineAddress.domain) scram-sha-256",
            ],
            "parameters": [
                "unix_socket_directories": "/var/tmp", "shared_buffers": "32MB", "jit": "off",
                "ssl": "on", "ssl_ca_file": "/config/ca.pem", "ssl_cert_file": "/config/cert.pem",
                "ssl_key_file": "/config/key.pem",
                "min_wal_size": "32MB", "max_wal_size": "256MB", "wal_compression": "lz4",
                // PostgreSQL can hang if it is stopped during its own restart after a crash. Patroni restarts it instead.
                "restart_after_crash": "off",
                // A replica that is off must not fill the primary's card.
                "max_slot_wal_keep_size": "512MB",
                "wal_sender_timeout": "10s", "wal_receiver_timeout": "10s", "wal_retrieve_retry_interval": "1s",
                "tcp_keepalives_idle": 10, "tcp_keepalives_interval": 2, "tcp_keepalives_count": 5,
                // Statements and details can hold passwords and the apps' data.
                "log_min_error_statement": "panic", "log_error_verbosity": "terse", "log_checkpoints": "off",
                "log_line_prefix": "%q%u ",
            ],
        ]
        var settings: [String: ConfigValue] = [
            "scope": .text(DataCluster.scope), "name": .text(EngineAddress.name(of: node)),
            "log": [
                "level": "WARNING", "format": "%(levelname)s: %(message)s", "traceback_level": "DEBUG",
                "deduplicate_heartbeat_logs": true,
            ],
            "restapi": .table(api.merging(Self.tls) { $1 }),
            "ctl": ["cacert": "/config/ca.pem", "certfile": "/config/cert.pem", "keyfile": "/config/key.pem"],
            "etcd3": [
                "hosts": .list(nodes.sorted().map { "\(EngineAddress.host(of: $0)):\(plan.ports.etcd)" }),
                "protocol": "https",
                "cacert": "/config/ca.pem", "cert": "/config/cert.pem", "key": "/config/key.pem",
            ],
            "tags": ["engines": .text(engines), "failover_priority": isPreferred ? 2 : 1], "watchdog": ["mode": "off"],
            "postgresql": postgres,
        ]
        // Without this section, Patroni never makes an empty database. It only copies the primary's.
        if plan.parent == nil, plan.isUpgrade != true {
            settings["bootstrap"] = ["initdb": [["encoding": "UTF8"], ["locale": "C.UTF-8"], "data-checksums"]]
        }
        return ConfigValue.table(settings).json
    }

    /// Patroni's settings for all nodes, which are a key in etcd.
    static func shared(isStrict: Bool) -> String {
        let settings: ConfigValue = [
            // Patroni accepts no lower `ttl`.
            "ttl": 20, "loop_wait": 2, "retry_timeout": 5, "failsafe_mode": true,
            "synchronous_mode": "quorum", "synchronous_mode_strict": .flag(isStrict),
            // Otherwise a former primary can win an election with its unconfirmed WAL.
            "check_timeline": true,
            // After a crash, as on a full card, a replica takes over at once.
            "primary_start_timeout": 0,
            // Without it, a primary that doesn't stop keeps the lock for ever.
            "primary_stop_timeout": 15,
            "postgresql": ["use_pg_rewind": true, "parameters": ["wal_keep_size": "\(keptLogBytes >> 20)MB"]],
        ]
        return settings.json
    }
}
