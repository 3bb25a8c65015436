internal import ControlAPI
internal import Exchange
internal import Glibc
internal import LinuxPlatform
internal import NodeCore
public import Settings
internal import Wire

/// `bramble check`: reads the configuration, then looks at the machine that it is for.
public enum SurroundingsCheck {
    /// Looks at everything. Changes nothing; takes a second at most if the daemon does not answer, and
    /// some seconds more if no DHCP server does: `tell` is told what is waited for.
    public static func run(_ file: ConfigurationFile, tell: (String) -> Void = { _ in }) -> CheckReport {
        run(file, as: ServiceUser(), tell: tell)
    }

    static func run(
        _ file: ConfigurationFile, as service: ServiceUser, tell: (String) -> Void = { _ in }
    ) -> CheckReport {
        let reading = file.read()
        let daemon = daemon(at: reading.control)
        var findings = configuration(reading, path: file.path, isDaemonRunning: daemon.isRunning)
        guard let configuration = reading.configuration else {
            return CheckReport(file: file.path, findings: findings + [daemon.finding])
        }
        findings += service.looking { KeyFileCheck.unreadable(file.path, owner: service.owner) }
        findings.append(service.finding)
        findings.append(daemon.finding)
        findings += ClusterChecks.troubles(daemon.report)
        findings.append(service.looking { key(configuration) })
        if configuration.cluster.sealingKeys != nil, let finding = KeyFileCheck.finding(file.path) {
            findings.append(finding)
        }
        findings += service.looking { disk(configuration, owner: service.owner) }
        findings += ports(configuration, isDaemonRunning: daemon.isRunning)
        findings += service.looking {
            CertificateCheck.findings(
                configuration.https, kept: NodeFiles(directory: configuration.node.data).site(),
                now: WallClock.isSet ? Int64(time(nil)) : nil)
        }
        findings += releases(daemon.report, configuration)
        findings += service.looking { HookChecks.hooks(configuration.hooks) }
        findings += AppChecks.findings(configuration)
        findings += ServiceChecks.findings(configuration)
        findings += permissions(isDaemonRunning: daemon.isRunning)
        findings += network(
            configuration, others: service.looking { ClusterChecks.others(daemon.report, configuration) },
            remembered: daemon.report == nil)
        findings += lease(configuration, tell: tell)
        if let sharing = ShareCheck.finding(daemon.report, configuration) { findings.append(sharing) }
        if let name = NameCheck.finding(configuration) { findings.append(name) }
        findings.append(
            LightChecks.lights(
                configuration.lights.output, devices: Directory.names(in: "/dev"),
                leds: Directory.names(in: "/sys/class/leds")))
        return CheckReport(file: file.path, findings: findings)
    }

    /// A finding for each problem of the file, or one that says that there is none.
    static func configuration(_ reading: Configuration.Reading, path: String?, isDaemonRunning: Bool) -> [Finding] {
        // A missing key gets a finding of its own.
        let problems = reading.problems.filter { $0.path != Configuration.keyPath || $0.severity == .error }
        let findings = problems.map { problem in
            Finding(
                mark: problem.severity == .error ? .problem : .warning, subject: "configuration",
                found: problem.description,
                unaffected: nil, advice: nil)
        }
        if reading.configuration == nil, isDaemonRunning, !findings.isEmpty {
            var last = findings[findings.count - 1]
            last.unaffected = "a running daemon: it keeps its old settings"
            return findings.dropLast() + [last]
        }
        return findings.isEmpty ? [.good("configuration", path ?? "bramble.toml")] : findings
    }

    /// Whether there is a key.
    static func key(_ configuration: Configuration) -> Finding {
        guard let sealingKeys = configuration.cluster.sealingKeys else {
            if configuration.cluster.pairing { return pairing(configuration) }
            return .problem(
                "cluster key", "there is none", unaffected: "a running daemon: it keeps the key that it has",
                advice: "Run `bramble key new --write FILE` on one node, and put the same key on every other node. Or "
                    + "remove `pairing = false`.")
        }
        if let finding = storedKeys(configuration, sealingKeys) { return finding }
        let older = sealingKeys.keys.count - 1
        let text = older == 0 ? "" : ", and \(PlainNumbers.count(older, "older key")) still accepted"
        return .good("cluster key", "\(sealingKeys.newest.fingerprint)\(text)")
    }

    /// A node without a key in its file pairs.
    private static func pairing(_ configuration: Configuration) -> Finding {
        do throws(NodeFilesError) {
            let files = NodeFiles(directory: configuration.node.data)
            let record = try files.storedPairing()?.record
            guard let key = try files.keys(besides: nil)?.newest.key else {
                return .good("cluster key", "none in the settings: this node pairs with other nodes that have none")
            }
            if record?.isConfigured == true {
                return .warning(
                    "cluster key", "it's no longer in the settings; the node still uses \(key.fingerprint)",
                    unaffected: "the cluster",
                    advice: "Put the line that `sudo bramble key show` prints into [cluster].")
            }
            return .good(
                "cluster key", "\(key.fingerprint), from pairing (\(record?.standing.rawValue ?? "closed"))")
        } catch {
            return unreadableKeys(error)
        }
    }

    private static func unreadableKeys(_ error: NodeFilesError) -> Finding {
        let forbidden = ForbiddenFile(error)
        return .warning(
            "cluster key", forbidden?.description ?? error.description, unaffected: "a running daemon",
            advice: forbidden == nil ? "See above." : ForbiddenFile.remedy)
    }

    /// What there is to say of the keys that the node keeps since they were rotated.
    private static func storedKeys(_ configuration: Configuration, _ file: SealingKeys) -> Finding? {
        do throws(NodeFilesError) {
            guard let stored = try NodeFiles(directory: configuration.node.data).keyRing() else { return nil }
            let (ring, standing) = stored.with(file: file)
            let fingerprint = ring.newest.key.fingerprint
            switch standing {
            case .current: return .good("cluster key", fingerprint)
            case .behind:
                let isDropped = KeyStatus.standing(of: file, in: ring) == "dropped"
                return .warning(
                    "cluster key",
                    "the settings have \(file.newest.fingerprint), but \(fingerprint) has replaced it"
                        + (isDropped ? ", and the old key was dropped" : ""),
                    unaffected: "this node: it has the new key on its disk",
                    advice: "Put the line that `sudo bramble key show` prints into [cluster], on every node. A card "
                        + "made from this file "
                        + "\(isDropped ? "can't join" : "can join only until you drop the old key")."
                )
            case .foreign:
                return .warning(
                    "cluster key",
                    "the settings have \(file.newest.fingerprint), which this node's cluster has never used",
                    unaffected: "a running daemon, until it reloads the settings",
                    advice:
                        "Put the old key back (its fingerprint is \(fingerprint)), unless you want to move this node "
                        + "to another cluster.")
            }
        } catch {
            return unreadableKeys(error)
        }
    }

    /// Whether a daemon runs here.
    static func daemon(at path: String) -> (isRunning: Bool, finding: Finding, report: StatusReport?) {
        do throws(ControlClient.Failure) {
            let status = try ControlClient(path: path).status()
            return (true, .good("daemon", "\(status.node.name) is running (\(path))"), status)
        } catch {
            guard access(path, F_OK) == 0 else { return (false, .good("daemon", "not running"), nil) }
            if access(path, W_OK) != 0 {
                return (
                    true,
                    .warning(
                        "daemon", "this user isn't allowed to talk to it (\(path))", unaffected: "the daemon itself",
                        advice: SocketAccess.advice(path)), nil
                )
            }
            return (
                false,
                .warning(
                    "daemon", "there is a socket at \(path), but nothing answers",
                    unaffected: "starting the daemon, which replaces the socket",
                    advice: "`systemctl status bramble` shows whether it hangs."), nil
            )
        }
    }

    private static func disk(_ configuration: Configuration, owner: String) -> [Finding] {
        [
            DirectoryChecks.site(configuration.site.directory, data: configuration.node.data),
            DirectoryChecks.data(configuration.node.data, owner: owner),
        ]
    }

    /// Whether this node could get a release from each of the others. Only a daemon knows who is there.
    private static func releases(_ report: StatusReport?, _ configuration: Configuration) -> [Finding] {
        let members = (report?.cluster.members ?? []).filter {
            !$0.isSelf && $0.state == .alive && $0.sharesSite == true
        }
        var names: [SocketAddress: String] = [:]
        for member in members {
            guard let address = SocketAddress(member.address, defaultPort: configuration.cluster.port) else { continue }
            names[ReleasePort.of(address)] = member.name
        }
        let answers = PortKnocks.answers(at: Array(names.keys)) ?? [:]
        let named = Dictionary(
            answers.map { (names[$0.key] ?? "", $0.value) }, uniquingKeysWith: { $0 == .accepted ? $1 : $0 })
        return [ReleasePortCheck.finding(named, port: ReleasePort.after(configuration.cluster.port))].compactMap { $0 }
    }

    private static func ports(_ configuration: Configuration, isDaemonRunning: Bool) -> [Finding] {
        let gossip = PortChecks.tryBind(configuration.cluster.port, isUDP: true)
        let lifeline = PortChecks.tryBind(configuration.cluster.port, isUDP: false)
        let http = PortChecks.tryBind(
            configuration.http.port, isUDP: false, addresses: configuration.http.addresses)
        let https = configuration.https
        let httpsOutcome = PortChecks.tryBind(https.port, isUDP: false, addresses: configuration.http.addresses)
        let releasePort = ReleasePort.after(configuration.cluster.port)
        let releases = PortChecks.tryBind(releasePort, isUDP: false)
        return [
            PortChecks.gossip(configuration.cluster.port, isDaemonRunning: isDaemonRunning, outcome: gossip),
            PortChecks.lifeline(configuration.cluster.port, isDaemonRunning: isDaemonRunning, outcome: lifeline),
            PortChecks.releases(releasePort, isDaemonRunning: isDaemonRunning, outcome: releases),
            PortChecks.http(configuration.http.port, isDaemonRunning: isDaemonRunning, outcome: http),
        ] + (https.isOn ? [PortChecks.https(https.port, isDaemonRunning: isDaemonRunning, outcome: httpsOutcome)] : [])
    }

    private static func permissions(isDaemonRunning: Bool) -> [Finding] {
        let status = (try? WholeFile.read("/proc/self/status", limit: 1 << 16)) ?? []
        let capabilities = PermissionChecks.effectiveCapabilities(in: String(decoding: status, as: UTF8.self))
        return [
            PermissionChecks.addresses(capabilities: capabilities, isDaemonRunning: isDaemonRunning),
            PermissionChecks.packets(
                errorNumber: PermissionChecks.tryPacketSocket(), isDaemonRunning: isDaemonRunning),
            PermissionChecks.realTime(capabilities: capabilities, priorityLimit: PermissionChecks.priorityLimit()),
        ]
    }

    /// A running daemon knows; otherwise a server is asked.
    private static func lease(_ configuration: Configuration, tell: (String) -> Void) -> [Finding] {
        guard configuration.floating.isAutomatic,
            configuration.cluster.sealingKeys != nil || configuration.cluster.pairing
        else { return [] }
        let report = try? ControlClient(path: configuration.node.control).status()
        if let lease = report?.lease, lease.state == .leased, let address = lease.address {
            return [LeaseCheck.finding(.leased(address), beside: configuration.floating.addresses)]
        }
        guard let interfaces = try? InterfaceList.current() else { return [] }
        let fit =
            configuration.floating.interface == nil ? InterfaceChoice(configuration).forGossip(interfaces) : interfaces
        let (key, isOwn) = leaseKey(configuration)
        tell("looking for a DHCP server, for up to \(LeaseCheck.patience.components.seconds) s …")
        var finding = LeaseCheck.finding(
            LeaseCheck.ask(configuration, key, among: fit), beside: configuration.floating.addresses)
        if !isOwn, finding.mark == .good {
            finding.found += ". Once the nodes have agreed on a key, it may be another address"
        }
        return [finding]
    }

    /// In whose name a server is asked: the cluster's, or where it has no key that can be read, nobody's.
    private static func leaseKey(_ configuration: Configuration) -> (key: ClusterKey, isOwn: Bool) {
        if let key = configuration.cluster.sealingKeys?.newest { return (key, true) }
        let paired = try? NodeFiles(directory: configuration.node.data).storedPairing()?.record.key
        return paired.map { ($0, true) } ?? (.generate(), false)
    }

    private static func network(
        _ configuration: Configuration, others: [IPAddress: String], remembered: Bool
    ) -> [Finding] {
        do throws(SystemError) {
            let interfaces = try InterfaceList.current()
            let gateways = DefaultGateway.all()
            return NetworkChecks.interfaces(configuration.cluster.interfaces, in: interfaces)
                + configuration.floating.addresses.map {
                    NetworkChecks.floating(
                        $0, on: configuration.floating.interface, in: interfaces, gateways: gateways, others: others,
                        remembered: remembered)
                } + NetworkChecks.tracked(configuration.floating, in: interfaces)
        } catch {
            return [
                .problem(
                    "interfaces", "\(error)", unaffected: "the site",
                    advice: "The daemon needs netlink: check RestrictAddressFamilies in its unit.")
            ]
        }
    }
}
