internal import NodeCore
internal import Wire

/// One setting and its value, formatted as in the file.
public struct ConfigurationSetting: Hashable, Sendable {
    /// The key, such as `floating.interval`.
    public let path: String
    /// The value in TOML syntax. Cluster keys are replaced by their fingerprints.
    public let value: String
    /// Whether a change takes effect only after the daemon restarts.
    public let needsRestart: Bool
}

extension Configuration {
    /// Every setting, in the order of the documentation.
    public var settings: [ConfigurationSetting] {
        let keys = cluster.sealingKeys?.keys.map(\.fingerprint) ?? []
        let cluster = [
            Self.reloadable("cluster.keys", Self.quotedList(keys)),
            Self.restartOnly("cluster.pairing", "\(cluster.allowsPairing)"),
            Self.restartOnly("cluster.port", "\(cluster.port)"),
            Self.restartOnly("cluster.peers", Self.quotedList(cluster.peers)),
            Self.restartOnly("cluster.interfaces", Self.quotedList(cluster.interfaces)),
            Self.restartOnly("cluster.unicast_only", "\(cluster.unicastOnly)"),
            Self.restartOnly("node.name", Self.quoted(node.name)),
            Self.restartOnly("node.data", Self.quoted(node.dataDirectory)),
            Self.restartOnly("node.control", Self.quoted(node.controlSocket)),
        ]
        let leading =
            cluster + floatingSettings + [
                Self.reloadable("site.directory", Self.quoted(site.directory)),
                Self.reloadable("site.fallback", Self.quoted(site.fallback)),
                Self.reloadable("site.listings", "\(site.hasListings)"),
                Self.reloadable(
                    "sites",
                    Self.quotedList(
                        hosts.map { "\(([$0.host] + $0.aliases).map(\.description).joined(separator: ", "))" })),
                Self.reloadable("git.branch", Self.quoted(git.branch)),
                Self.reloadable("git.folder", Self.quoted(git.folder)),
                Self.reloadable("git.build", Self.quoted(git.buildCommand)),
                Self.reloadable("git.time_limit", Self.quoted(DurationFormat.format(git.buildTimeout))),
                Self.restartOnly("http.port", "\(http.port)"),
                Self.restartOnly("http.addresses", Self.quotedList(http.addresses)),
                Self.restartOnly("http.drain_timeout", Self.quoted(DurationFormat.format(http.drainTimeout))),
                Self.reloadable("http.show_status_to", statusAudienceText),
                Self.reloadable("http.status_names", Self.quotedList(http.statusNames)),
                Self.restartOnly("http.trusted_proxies", Self.quotedList(http.trustedProxies)),
                Self.restartOnly("http.sign_in_proxies", Self.quotedList(http.signInProxies)),
                Self.restartOnly("http.access_log", Self.quoted(http.accessLog)),
                Self.restartOnly("http.log_format", Self.quoted(http.logFormat.rawValue)),
                Self.restartOnly("http.log_short_addresses", "\(http.truncatesLoggedAddresses)"),
            ]
        let limits = http.limits.settings.map { Self.restartOnly("http.\($0.key)", $0.value) }
        return leading + limits + [
            Self.restartOnly("https.enabled", "\(https.isEnabled)"),
            Self.restartOnly("https.port", "\(https.port)"),
            Self.restartOnly("https.certificate", Self.quoted(https.certificateFile)),
            Self.restartOnly("https.key", Self.quoted(https.keyFile)),
            Self.restartOnly("https.names", Self.quotedList(https.names)),
            Self.restartOnly("https.issuer", Self.quoted(https.acmeDirectoryURL)),
            Self.restartOnly("https.email", Self.quoted(https.email)),
            Self.restartOnly("https.eab_key_id", Self.quoted(https.eabKeyID)),
            Self.restartOnly("https.eab_hmac_key", Self.quoted(https.eabKeyChecksum)),
            Self.restartOnly("https.redirect", "\(https.redirectsHTTP)"),
            Self.restartOnly("https.strict", "\(https.usesHSTS)"),
            // Without the hashes.
            Self.reloadable(
                "protect",
                Self.quotedList(protect.map { "\($0.path) for \($0.users.keys.sorted().joined(separator: ", "))" })
            ),
            Self.reloadable("app", Self.quotedList(apps)),
            Self.reloadable("service", Self.quotedList(services)),
            Self.restartOnly("lights.output", Self.quoted(lights.output.rawValue)),
            Self.reloadable("lights.quiet", Self.quoted(QuietHoursFormat.format(lights.quietHours))),
            Self.reloadable("lights.quiet_shows_trouble", "\(lights.quietHours?.showsFaults == true)"),
            Self.reloadable("log.level", Self.quoted(log.level.rawValue)),
        ]
    }

    private var statusAudienceText: String {
        let texts = AudienceFormat.format(http.statusAudience)
        return if case .local(let networks) = http.statusAudience, !networks.isEmpty { Self.quotedList(texts) } else {
            texts.map { Self.quoted($0) }.joined()
        }
    }

    private var floatingSettings: [ConfigurationSetting] {
        let addresses = (floating.usesDHCP ? ["auto"] : []) + floating.addresses.map(\.description)
        let interface = floating.interface.map { [Self.restartOnly("floating.interface", Self.quoted($0))] } ?? []
        return interface + [
            Self.restartOnly("floating.mode", Self.quoted(floating.mode.rawValue)),
            Self.restartOnly("floating.addresses", Self.quotedList(addresses)),
            Self.restartOnly("floating.priority", "\(floating.priority)"),
            Self.restartOnly("floating.interval", Self.quoted(DurationFormat.format(centiseconds: floating.interval))),
            Self.restartOnly("floating.preempt", "\(floating.preempt)"),
            Self.restartOnly("floating.preempt_delay", Self.quoted(DurationFormat.format(floating.preemptDelay))),
            Self.restartOnly("floating.router_id", "\(floating.routerID)"),
            Self.restartOnly("floating.checksum", Self.quoted(floating.checksum.rawValue)),
            Self.restartOnly("floating.spread", "\(floating.spreadsAddresses)"),
            Self.restartOnly("floating.share", "\(floating.sharesLoad)"),
            Self.restartOnly("floating.share_by", Self.quoted(floating.shareBy.rawValue)),
            Self.restartOnly("floating.weight", "\(floating.weight)"),
            Self.restartOnly("floating.virtual_mac", "\(floating.usesVirtualMAC)"),
            Self.restartOnly("floating.track_interfaces", Self.quotedList(floating.trackInterfaces)),
            Self.restartOnly("floating.track_weight", "\(floating.trackWeight)"),
            Self.reloadable("floating.mdns", Self.quoted(floating.mdnsName ?? "off")),
            Self.restartOnly("hooks.on_leader", Self.quotedList(hooks.onLeader)),
            Self.restartOnly("hooks.on_backup", Self.quotedList(hooks.onBackup)),
            Self.restartOnly("hooks.on_fault", Self.quotedList(hooks.onFault)),
            Self.restartOnly("hooks.deadline", Self.quoted(DurationFormat.format(hooks.timeout))),
        ]
    }

    /// The effective configuration as TOML, including all defaults. Cluster keys are replaced by their fingerprints,
    /// and private pages are omitted.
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

    /// Makes a setting whose change takes effect on reload.
    private static func reloadable(_ path: String, _ value: String) -> ConfigurationSetting {
        ConfigurationSetting(path: path, value: value, needsRestart: false)
    }

    /// Makes a setting whose change takes effect only after a restart.
    private static func restartOnly(_ path: String, _ value: String) -> ConfigurationSetting {
        ConfigurationSetting(path: path, value: value, needsRestart: true)
    }

    private static func quoted(_ value: String) -> String { TOMLNode.quoted(value, limit: .max) }

    private static func quotedList(_ values: [some CustomStringConvertible]) -> String {
        "[" + values.map { quoted($0.description) }.joined(separator: ", ") + "]"
    }
}
