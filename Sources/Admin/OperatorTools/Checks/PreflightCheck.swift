internal import Alerting
public import ControlAPI
internal import Exchange
internal import Glibc
internal import LinuxPlatform
internal import NodeCore
public import Settings
public import Wire

/// Implements `bramble check`: validates the configuration, then checks this machine against the settings in force.
public enum PreflightCheck {
    /// Runs all checks without changing anything.
    ///
    /// An unresponsive daemon or DHCP server delays the result by some seconds. The wait for DHCP is announced through
    /// `onProgress`.
    public static func run(
        _ file: ConfigurationFile,
        featureFindings: (Configuration, _ leasedAddress: IPAddress?) -> [Finding] = { _, _ in [] },
        networkFindings: (Configuration) -> [Finding] = { _ in [] },
        onProgress: (String) -> Void = { _ in }
    ) -> CheckReport {
        run(
            file, as: ServiceUser(), featureFindings: featureFindings, networkFindings: networkFindings,
            onProgress: onProgress)
    }

    /// Runs all checks. Those that access files use the permissions of `serviceUser`.
    static func run(
        _ file: ConfigurationFile, as serviceUser: ServiceUser,
        featureFindings: (Configuration, _ leasedAddress: IPAddress?) -> [Finding] = { _, _ in [] },
        networkFindings: (Configuration) -> [Finding] = { _ in [] },
        onProgress: (String) -> Void = { _ in }
    ) -> CheckReport {
        let loadResult = file.read()
        let daemon = checkDaemon(at: loadResult.controlSocket)
        var findings = checkConfiguration(loadResult, path: file.path, isDaemonRunning: daemon.isRunning)
        guard let settings = EffectiveSettings(loadResult, name: file.path, asksDaemon: daemon.report != nil) else {
            return CheckReport(file: file.path, findings: findings + [daemon.finding])
        }
        let configuration = settings.configuration
        findings += settings.findings
        for edit in daemon.report?.problemList ?? []
        where edit.code == .editRefused && edit.subject == daemon.report?.node.id {
            findings.append(Finding(severity: .warning, subject: "cluster settings", message: edit.details))
        }
        findings += serviceUser.withFilePermissions { KeyFileCheck.checkReadable(file.path, owner: serviceUser.owner) }
        findings.append(serviceUser.finding)
        findings.append(daemon.finding)
        let interfaces = (try? InterfaceList.current()) ?? []
        findings += WiFiDetour.find(in: interfaces).map(WiFiCheck.finding)
        if InterfaceSelector(configuration).isOnWiFi(for: configuration.floating.addresses, in: interfaces) {
            findings += WiFiCheck.checkInterval(configuration.floating)
        }
        findings += ClusterChecks.findings(daemon.report)
        findings.append(serviceUser.withFilePermissions { ClusterKeyCheck.finding(configuration) })
        if configuration.cluster.sealingKeys != nil, let finding = KeyFileCheck.checkNotWorldReadable(file.path) {
            findings.append(finding)
        }
        findings += serviceUser.withFilePermissions { checkDirectories(configuration, owner: serviceUser.owner) }
        findings += checkPorts(configuration, isDaemonRunning: daemon.isRunning)
        findings += serviceUser.withFilePermissions {
            CertificateCheck.findings(
                configuration.https, isShared: settings.preview?.hasOwnCertificate == true,
                storedState: try? NodeFiles(directory: configuration.node.dataDirectory).loadSharedState(),
                now: WallClock.isSynchronized ? Int64(time(nil)) : nil)
        }
        findings += checkPeerReleasePorts(daemon.report, configuration)
        let leasedAddress =
            daemon.report?.lease?.address.flatMap { IPAddress($0) }
            ?? serviceUser.withFilePermissions {
                NodeFiles(directory: configuration.node.dataDirectory).leasedAddress()
            }
        findings += featureFindings(configuration, leasedAddress)
        findings += checkProcessPrivileges(isDaemonRunning: daemon.isRunning)
        findings += checkNetwork(
            configuration,
            peerNames: serviceUser.withFilePermissions {
                ClusterChecks.peerNamesByAddress(daemon.report, configuration)
            },
            peersAreCached: daemon.report == nil)
        findings += checkLease(configuration, onProgress: onProgress)
        if let sharing = LoadSharingCheck.finding(daemon.report, configuration) { findings.append(sharing) }
        findings += networkFindings(configuration)
        findings.append(
            LightChecks.finding(
                configuration.lights.output, devices: Directory.names(in: "/dev"),
                leds: Directory.names(in: "/sys/class/leds")))
        return CheckReport(file: file.path, findings: findings)
    }

    /// A finding for each problem in the configuration file, or a single good one.
    static func checkConfiguration(_ loadResult: Configuration.LoadResult, path: String?, isDaemonRunning: Bool)
        -> [Finding]
    {
        // A missing key gets a finding of its own.
        let problems = loadResult.problems.filter {
            $0.path != Configuration.clusterKeySetting || $0.severity == .error
        }
        let findings = problems.map { problem in
            Finding(
                severity: problem.severity == .error ? .problem : .warning, subject: "configuration",
                message: problem.description,
                unaffected: nil, advice: nil)
        }
        if loadResult.configuration == nil, isDaemonRunning, !findings.isEmpty {
            var last = findings[findings.count - 1]
            last.unaffected = "a running daemon: it keeps its old settings"
            return findings.dropLast() + [last]
        }
        return findings.isEmpty ? [.good("configuration", path ?? "bramble.toml")] : findings
    }

    /// Checks whether a daemon is running on this machine, and fetches its status report.
    static func checkDaemon(at path: String) -> (isRunning: Bool, finding: Finding, report: StatusReport?) {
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

    private static func checkDirectories(_ configuration: Configuration, owner: String) -> [Finding] {
        [
            DirectoryChecks.checkSite(configuration.site.directory, dataDirectory: configuration.node.dataDirectory),
            DirectoryChecks.checkData(configuration.node.dataDirectory, owner: owner),
        ]
    }

    /// Probes the release port of each alive peer. Needs a running daemon for the member list.
    private static func checkPeerReleasePorts(_ report: StatusReport?, _ configuration: Configuration) -> [Finding] {
        let members = (report?.cluster.members ?? []).filter {
            !$0.isSelf && $0.state == .alive && $0.replicatesSite == true
        }
        var names: [SocketAddress: String] = [:]
        for member in members {
            guard let address = SocketAddress(member.address, defaultPort: configuration.cluster.port) else { continue }
            names[ReleasePort.address(forGossip: address)] = member.name
        }
        let results = PortProbeBatch.run(addresses: Array(names.keys)) ?? [:]
        let resultsByName = Dictionary(
            results.map { (names[$0.key] ?? "", $0.value) }, uniquingKeysWith: { $0 == .accepted ? $1 : $0 })
        return [ReleasePortCheck.finding(resultsByName, port: ReleasePort.forGossipPort(configuration.cluster.port))]
            .compactMap { $0 }
    }

    private static func checkPorts(_ configuration: Configuration, isDaemonRunning: Bool) -> [Finding] {
        let gossip = PortChecks.tryBind(configuration.cluster.port, isUDP: true)
        let lifeline = PortChecks.tryBind(configuration.cluster.port, isUDP: false)
        let http = PortChecks.tryBind(
            configuration.http.port, isUDP: false, addresses: configuration.http.addresses)
        let https = configuration.https
        let httpsOutcome = PortChecks.tryBind(https.port, isUDP: false, addresses: configuration.http.addresses)
        let releasePort = ReleasePort.forGossipPort(configuration.cluster.port)
        let releases = PortChecks.tryBind(releasePort, isUDP: false)
        return [
            PortChecks.checkGossip(configuration.cluster.port, isDaemonRunning: isDaemonRunning, outcome: gossip),
            PortChecks.checkLifeline(configuration.cluster.port, isDaemonRunning: isDaemonRunning, outcome: lifeline),
            PortChecks.checkReleasePort(releasePort, isDaemonRunning: isDaemonRunning, outcome: releases),
            PortChecks.checkHTTP(configuration.http.port, isDaemonRunning: isDaemonRunning, outcome: http),
        ]
            + (https.isEnabled
                ? [PortChecks.checkHTTPS(https.port, isDaemonRunning: isDaemonRunning, outcome: httpsOutcome)] : [])
    }

    /// Checks for CAP_NET_ADMIN, packet sockets and real-time priority.
    private static func checkProcessPrivileges(isDaemonRunning: Bool) -> [Finding] {
        let status = (try? WholeFile.read("/proc/self/status", limit: 1 << 16)) ?? []
        let capabilities = PermissionChecks.effectiveCapabilities(in: String(decoding: status, as: UTF8.self))
        return [
            PermissionChecks.checkNetAdmin(capabilities: capabilities, isDaemonRunning: isDaemonRunning),
            PermissionChecks.checkPacketSocket(
                errorNumber: PermissionChecks.tryPacketSocket(), isDaemonRunning: isDaemonRunning),
            PermissionChecks.checkRealTime(capabilities: capabilities, priorityLimit: PermissionChecks.priorityLimit()),
        ]
    }

    /// Reports the running daemon's DHCP lease, or else probes for a server.
    private static func checkLease(_ configuration: Configuration, onProgress: (String) -> Void) -> [Finding] {
        guard configuration.floating.usesDHCP,
            configuration.cluster.sealingKeys != nil || configuration.cluster.allowsPairing
        else { return [] }
        let report = try? ControlClient(path: configuration.node.controlSocket).status()
        if let report, let finding = LeaseCheck.obstacle(in: report) { return [finding] }
        if let lease = report?.lease, lease.state == .leased, let address = lease.address {
            return [LeaseCheck.finding(.leased(address), staticAddresses: configuration.floating.addresses)]
        }
        guard let interfaces = try? InterfaceList.current() else { return [] }
        let candidates =
            configuration.floating.interface == nil
            ? InterfaceSelector(configuration).gossipInterfaces(interfaces) : interfaces
        let (key, isClusterKey) = leaseKey(configuration)
        onProgress("looking for a DHCP server, for up to \(2 * LeaseCheck.timeout.components.seconds) s …")
        var finding = LeaseCheck.finding(
            LeaseCheck.probe(configuration, key, among: candidates), staticAddresses: configuration.floating.addresses)
        if !isClusterKey, finding.severity == .good {
            finding.message += ". Once the nodes have agreed on a key, it may be another address"
        }
        return [finding]
    }

    /// The key from which the probe's DHCP identity derives: the cluster's, or a random one if none can be read.
    private static func leaseKey(_ configuration: Configuration) -> (key: ClusterKey, isClusterKey: Bool) {
        if let key = configuration.cluster.sealingKeys?.newest { return (key, true) }
        let pairedKey = try? NodeFiles(directory: configuration.node.dataDirectory).loadPairing()?.record.key
        return pairedKey.map { ($0, true) } ?? (.generate(), false)
    }

    private static func checkNetwork(
        _ configuration: Configuration, peerNames: [IPAddress: String], peersAreCached: Bool
    ) -> [Finding] {
        do throws(SystemError) {
            let interfaces = try InterfaceList.current()
            let gateways = DefaultGateway.all()
            return NetworkChecks.checkGossipInterfaces(configuration.cluster.interfaces, in: interfaces)
                + configuration.floating.addresses.map {
                    NetworkChecks.checkFloatingAddress(
                        $0, on: configuration.floating.interface, in: interfaces, gateways: gateways,
                        peerNames: peerNames,
                        peersAreCached: peersAreCached)
                } + NetworkChecks.checkTrackedInterfaces(configuration.floating, in: interfaces)
        } catch {
            return [
                .problem(
                    "interfaces", "\(error)", unaffected: "the site",
                    advice: "The daemon needs netlink: check RestrictAddressFamilies in its unit.")
            ]
        }
    }
}
