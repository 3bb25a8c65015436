internal import NodeCore
internal import Wire

/// One setting with its value, as it would stand in the file.
public struct ConfigurationSetting: Hashable, Sendable {
    /// The key, such as `floating.interval`.
    public let path: String
    /// The value in TOML; the fingerprint in place of a key.
    public let value: String
    /// Whether a change comes into force only when the daemon starts again.
    public let needsRestart: Bool
}

extension Configuration {
    /// Every setting, in the order of the documentation.
    public var settings: [ConfigurationSetting] {
        let keys = cluster.sealingKeys?.keys.map(\.fingerprint) ?? []
        let cluster = [
            Self.running("cluster.keys", Self.list(keys)),
            Self.fixed("cluster.pairing", "\(cluster.pairing)"),
            Self.fixed("cluster.port", "\(cluster.port)"),
            Self.fixed("cluster.peers", Self.list(cluster.peers)),
            Self.fixed("cluster.interfaces", Self.list(cluster.interfaces)),
            Self.fixed("cluster.unicast_only", "\(cluster.unicastOnly)"),
            Self.fixed("node.name", Self.text(node.name)),
            Self.fixed("node.data", Self.text(node.data)),
            Self.fixed("node.control", Self.text(node.control)),
        ]
        let first =
            cluster + floatingSettings + [
                Self.running("site.directory", Self.text(site.directory)),
                Self.running("site.fallback", Self.text(site.fallback)),
                Self.running("site.listings", "\(site.hasListings)"),
                Self.running(
                    "sites",
                    Self.list(hosts.map { "\(([$0.host] + $0.names).map(\.description).joined(separator: ", "))" })),
                Self.running("git.branch", Self.text(git.branch)),
                Self.running("git.folder", Self.text(git.folder)),
                Self.running("git.build", Self.text(git.build)),
                Self.running("git.time_limit", Self.text(DurationText.write(git.timeLimit))),
                Self.fixed("http.port", "\(http.port)"),
                Self.fixed("http.addresses", Self.list(http.addresses)),
                Self.fixed("http.drain_timeout", Self.text(DurationText.write(http.drainTimeout))),
                Self.running("http.show_status_to", statusAudience),
                Self.running("http.status_names", Self.list(http.statusNames)),
                Self.fixed("http.trusted_proxies", Self.list(http.trustedProxies)),
                Self.fixed("http.sign_in_proxies", Self.list(http.signInProxies)),
                Self.fixed("http.access_log", Self.text(http.accessLog)),
                Self.fixed("http.log_format", Self.text(http.logFormat.rawValue)),
                Self.fixed("http.log_short_addresses", "\(http.shortensAddresses)"),
            ]
        let limits = http.limits.settings.map { Self.fixed("http.\($0.key)", $0.value) }
        return first + limits + [
            Self.fixed("https.enabled", "\(https.isOn)"),
            Self.fixed("https.port", "\(https.port)"),
            Self.fixed("https.certificate", Self.text(https.certificate)),
            Self.fixed("https.key", Self.text(https.key)),
            Self.fixed("https.names", Self.list(https.names)),
            Self.fixed("https.issuer", Self.text(https.issuer)),
            Self.fixed("https.email", Self.text(https.email)),
            Self.fixed("https.eab_key_id", Self.text(https.externalKeyID)),
            Self.fixed("https.eab_hmac_key", Self.text(https.externalKeyMark)),
            Self.fixed("https.redirect", "\(https.redirects)"),
            Self.fixed("https.strict", "\(https.isStrict)"),
            // Without the hashes.
            Self.running(
                "protect", Self.list(protect.map { "\($0.path) for \($0.users.keys.sorted().joined(separator: ", "))" })
            ),
            Self.running("app", Self.list(apps)),
            Self.running("service", Self.list(services)),
            Self.fixed("lights.output", Self.text(lights.output.rawValue)),
            Self.running("lights.quiet", Self.text(QuietText.write(lights.quiet))),
            Self.running("lights.quiet_shows_trouble", "\(lights.quiet?.showsTrouble == true)"),
            Self.running("log.level", Self.text(log.level.rawValue)),
        ]
    }

    private var statusAudience: String {
        let texts = AudienceText.write(http.statusAudience)
        return if case .local(let networks) = http.statusAudience, !networks.isEmpty { Self.list(texts) } else {
            texts.map { Self.text($0) }.joined()
        }
    }

    private var floatingSettings: [ConfigurationSetting] {
        let addresses = (floating.isAutomatic ? ["auto"] : []) + floating.addresses.map(\.description)
        let interface = floating.interface.map { [Self.fixed("floating.interface", Self.text($0))] } ?? []
        return interface + [
            Self.fixed("floating.mode", Self.text(floating.mode.rawValue)),
            Self.fixed("floating.addresses", Self.list(addresses)),
            Self.fixed("floating.priority", "\(floating.priority)"),
            Self.fixed("floating.interval", Self.text(DurationText.write(centiseconds: floating.interval))),
            Self.fixed("floating.preempt", "\(floating.preempt)"),
            Self.fixed("floating.preempt_delay", Self.text(DurationText.write(floating.preemptDelay))),
            Self.fixed("floating.router_id", "\(floating.routerID)"),
            Self.fixed("floating.checksum", Self.text(floating.checksum.rawValue)),
            Self.fixed("floating.spread", "\(floating.spread)"),
            Self.fixed("floating.share", "\(floating.share)"),
            Self.fixed("floating.share_by", Self.text(floating.shareBy.rawValue)),
            Self.fixed("floating.weight", "\(floating.weight)"),
            Self.fixed("floating.virtual_mac", "\(floating.virtualMAC)"),
            Self.fixed("floating.track_interfaces", Self.list(floating.trackInterfaces)),
            Self.fixed("floating.track_weight", "\(floating.trackWeight)"),
            Self.running("floating.mdns", Self.text(floating.mdns ?? "off")),
            Self.fixed("hooks.on_leader", Self.list(hooks.onLeader)),
            Self.fixed("hooks.on_backup", Self.list(hooks.onBackup)),
            Self.fixed("hooks.on_fault", Self.list(hooks.onFault)),
            Self.fixed("hooks.deadline", Self.text(DurationText.write(hooks.deadline))),
        ]
    }

    /// What the configuration comes to, with every default, as a file. Keys are replaced by their fingerprints, and private pages
    /// are left out.
    public var effectiveText: String {
        var text = ""
        var table: Substring?
        for setting in settings where setting.path.contains(".") {
            let parts = setting.path.split(separator: ".", maxSplits: 1)
            if parts.first != table {
                table = parts.first
                text += (text.isEmpty ? "" : "\n") + "[\(parts.first ?? "")]\n"
            }
            text += "\(parts.last ?? "") = \(setting.value)\n"
        }
        return text
    }

    /// A setting whose change comes into force at once.
    private static func running(_ path: String, _ value: String) -> ConfigurationSetting {
        ConfigurationSetting(path: path, value: value, needsRestart: false)
    }

    /// A setting whose change waits for the next start.
    private static func fixed(_ path: String, _ value: String) -> ConfigurationSetting {
        ConfigurationSetting(path: path, value: value, needsRestart: true)
    }

    private static func text(_ value: String) -> String { TOMLNode.quoted(value, limit: .max) }

    private static func list(_ values: [some CustomStringConvertible]) -> String {
        "[" + values.map { text($0.description) }.joined(separator: ", ") + "]"
    }
}
