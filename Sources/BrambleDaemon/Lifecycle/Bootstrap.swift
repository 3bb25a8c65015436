internal import ControlAPI
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import ServiceLifecycle
internal import Settings
internal import UnixSignals
internal import WebServer
internal import Wire

/// A daemon that can start: its configuration is good, its identity and its store are there.
struct Plan {
    private let configuration: Configuration
    private let reading: Configuration.Reading
    private let reloader: Reloader
    private let logger: Logger
    private let session: Session
    private let keys: StartKeys
    private let files: NodeFiles
    private let store: ObjectStore

    /// Reads the configuration and opens what the node keeps on disk; raises the boot counter.
    ///
    /// Nothing on disk changes if another program has what the node needs: a daemon that waits tries again and again.
    init(_ file: ConfigurationFile, threshold: LogThreshold, logger: Logger) throws(Obstacle) {
        let reading = file.read()
        guard let configuration = reading.inForce() else { throw Obstacle(reading) }
        for problem in reading.problems {
            logger.log(level: problem.severity == .warning ? .warning : .error, "\(problem)")
        }
        if reading.isRefused { logger.error("the old settings still apply") }
        threshold.set(configuration.log.level)
        guard configuration.cluster.sealingKeys != nil || configuration.cluster.pairing else {
            throw Obstacle(
                "there is no cluster key in \(file.path ?? "bramble.toml"), and pairing is off, so this node can't "
                    + "talk to other nodes. Make a key with `bramble key new`, and put the same line into [cluster] "
                    + "on every node. Or remove `pairing = false`.",
                remedy: .editing, in: configuration, reading: reading)
        }
        self.configuration = configuration
        self.reading = reading
        self.logger = logger
        files = NodeFiles(directory: configuration.node.data)
        reloader = Reloader(file, current: configuration, files: files, threshold: threshold, logger: logger)
        do {
            try Self.checkPlaces(configuration)
            session = try files.beginSession()
            keys = try StartKeys(configuration, files)
            store = try ObjectStore(directory: configuration.node.data + "/store")
            if let text = reading.text, !reading.isRefused { try files.keep(configuration: text) }
        } catch {
            throw Obstacle("\(error)", remedy: .time(.seconds(10)), in: configuration, reading: reading)
        }
    }

    /// Takes the UDP port and the control socket, and lets them go again.
    static func checkPlaces(_ configuration: Configuration) throws(SystemError) {
        _ = try GossipSocket(port: configuration.cluster.port)
        _ = try ControlServer(path: configuration.node.control)
    }

    /// Runs all services until the daemon is told to stop. On the way out they end in reverse order: the node
    /// thread resigns first, the web server finishes its requests last.
    func run() async throws {
        let facts = Facts()
        tellOfFile(facts)
        tellOfKeys(facts)
        let site = ServedSite()
        let kept = files.site()
        // Until the node has heard the others, it does not know whether its release is the current one.
        site.withhold(SiteAccess.unsure.explanation)
        let active = try? store.active
        let holder = SiteHolder(
            store, site: site, published: SiteAgreement.served(as: kept, active: active), facts: facts, logger: logger)
        let mailbox: Mailbox
        let checks: CheckLoop
        let log: AccessLog?
        let ports: ReleasePortWatch
        let hooks: HookRunner
        let publisher: SitePublisher
        let activator: SiteActivator
        let inspector: StoreInspector
        let desk: PublishDesk
        let names: NameService
        let keeper: FileKeeper
        do throws(SystemError) {
            mailbox = try Mailbox()
            keeper = try FileKeeper(files, logger: logger)
            log = try AccessLog(configuration.http, facts: facts, logger: logger)
            hooks = try HookRunner(
                configuration.hooks, nodeName: configuration.node.name, facts: facts, logger: logger)
            names = try NameService(
                label: configuration.floating.publishedName, port: configuration.http.port, facts: facts,
                logger: logger)
            let former = kept.map(SiteAgreement.isWhole) ?? false ? nil : try? store.history
            activator = try SiteActivator(holder, former: former ?? [], mailbox: mailbox, logger: logger)
            inspector = try StoreInspector(holder, mailbox: mailbox, logger: logger)
            let cluster = ClusterPublisher(
                holder: holder, activator: activator, mailbox: mailbox, facts: facts,
                httpPort: configuration.http.port)
            publisher = try SitePublisher(
                directory: configuration.site.directory, listed: SiteAgreement.listed(in: kept), holder: holder,
                cluster: cluster, facts: facts, logger: logger)
            desk = try PublishDesk(
                path: PublishSocket.path(beside: configuration.node.control), store: store, logger: logger,
                adviseOnRoom: { [holder] in holder.adviceOnRoom() },
                compare: { [publisher] in publisher.compare($0, on: $1) },
                publish: { [publisher] in publisher.publish($0, $1, tell: $2) })
            ports = try ReleasePortWatch(facts: facts, mailbox: mailbox)
            checks = try CheckLoop(
                check: SelfCheck(
                    configuration.http, floating: configuration.floating.addresses, nodeName: configuration.node.name),
                probe: StoreProbe(store), facts: facts, mailbox: mailbox)
        } catch {
            throw Obstacle("\(error)", remedy: .time(.seconds(10)), in: configuration, reading: reading)
        }
        logger.notice("node \(configuration.node.name) (\(session.node)), start \(session.boot)")
        site.whenInDoubt { [inspector] in inspector.doubt($0, isBroken: $1) }
        let uploads = UploadDesk(store: store, site: site, facts: facts, logger: logger) { [publisher] in
            publisher.publish($0, $1, tell: $2)
        }
        var endpoints = Endpoints(configuration: configuration, facts: facts, site: site).node
        endpoints.upload = { uploads.decide($0) }
        let certificates = CertificateDesk(
            configuration, site: site, facts: facts, mailbox: mailbox, logger: logger)
        endpoints.authority = { certificates.authority }
        endpoints.issuerAnswer = { certificates.answer(toIssuer: $0) }
        site.follow(configuration)
        let privatePages = PrivatePages(configuration.protect.map { PrivateArea($0) })
        let settingsCheck = SiteSettingsCheck(privatePages, site: site, facts: facts, logger: logger)
        let apps = AppKeeper(
            configuration, node: session.node, drained: files.drainedApps, keeper: keeper, facts: facts,
            mailbox: mailbox, logger: logger)
        let services = ServiceKeeper(configuration, facts: facts, mailbox: mailbox, logger: logger)
        let programs: ProgramKeeper
        do throws(SystemError) {
            programs = try ProgramKeeper(
                configuration, apps: apps, data: configuration.node.data, store: store, mailbox: mailbox, logger: logger
            )
        } catch {
            throw Obstacle("\(error)", remedy: .time(.seconds(10)), in: configuration, reading: reading)
        }
        let drain = DrainSwitch()
        let farewell = Farewell(longest: configuration.longestStop)
        let web = WebService(
            configuration.http, secure: certificates.secure, log: log, site: site, endpoints: endpoints, facts: facts,
            drain: drain, privatePages: privatePages, apps: apps.apps, logger: logger)
        let reload = ReloadService(
            reloader, publisher: publisher, site: site, privatePages: privatePages, apps: apps, programs: programs,
            services: services, names: names,
            mailbox: mailbox, facts: facts, logger: logger)
        let fetcher = ReleaseFetcher(
            port: configuration.cluster.port, keys: keys.ring?.sealingKeys() ?? keys.sealingKeys, activator: activator,
            apps: apps.apps, mailbox: mailbox, facts: facts, logger: logger)
        let control = NodeThread(
            NodeSetup(
                configuration: configuration, nodeConfiguration: nodeConfiguration, session: session, files: files,
                keeper: keeper, facts: facts, mailbox: mailbox, pairingSecret: keys.pairing?.identity.bytes ?? [],
                reloader: reloader, hooks: hooks, names: names, drain: drain, site: site, activator: activator,
                fetcher: fetcher, apps: apps, programs: programs, farewell: farewell, logger: logger))
        let all: [ServiceGroupConfiguration.ServiceConfiguration?] = [
            // Ends last of all: it hears of the last requests.
            log.map { .init(service: $0) },
            // It has the time that the web server takes to finish what it has begun.
            .init(service: hooks),
            .init(service: KeptAliveService(names)),
            .init(service: KeptAliveService(StartCleanup())),
            .init(service: KeptAliveService(settingsCheck)),
            .init(service: web),
            .init(service: KeptAliveService(apps)),
            .init(service: KeptAliveService(programs)),
            .init(service: KeptAliveService(services)),
            .init(service: certificates),
            .init(service: publisher),
            .init(service: desk),
            .init(service: uploads),
            .init(service: fetcher),
            .init(service: activator),
            .init(service: inspector),
            .init(service: keeper),
            .init(service: ports),
            .init(service: checks),
            .init(service: reload),
            .init(service: control),
        ]
        let group = ServiceGroup(
            configuration: ServiceGroupConfiguration(
                services: all.compactMap { $0 }, gracefulShutdownSignals: [.sigterm, .sigint], logger: quiet))
        do {
            try await group.run()
        } catch let error where farewell.isForGood {
            // It was told to end, and so it does, however that went.
            logger.warning("some parts of bramble didn't stop properly: \(error)")
        } catch var obstacle as Obstacle {
            obstacle.reading = obstacle.reading ?? reading
            throw obstacle
        } catch let error as ServiceGroupError {
            logger.error("\(error)")
            throw Obstacle(
                "a part of bramble has stopped unexpectedly, so all of it restarts in ten seconds. This is a bug in "
                    + "Bramble. Please report it, with the line before this one in the log",
                remedy: .time(.seconds(10)), in: configuration, reading: reading)
        } catch let error where !(error is CancellationError) {
            // Whatever ends the services: the daemon stays, says so, and tries again.
            throw Obstacle("\(error)", remedy: .time(.seconds(10)), in: configuration, reading: reading)
        }
    }

    private func tellOfFile(_ facts: Facts) {
        facts.note(problems: reading.problems, isRefused: reading.isRefused)
        facts.update { [configuration] in $0.insiders.follow(configuration) }
    }

    private func tellOfKeys(_ facts: Facts) {
        let (named, warnings) = (configuration.cluster.sealingKeys, keys.warnings)
        facts.update {
            $0.fileKeys = named
            $0.keyWarnings = warnings
        }
        for warning in warnings { logger.warning("\(warning)") }
        guard let ring = keys.ring, let named else { return }
        switch KeyStatus.standing(of: named, in: ring) {
        case "dropped": logger.warning("\(KeyStatus.fileIsDropped)")
        case "behind":
            logger.notice(
                """
                bramble.toml has an older cluster key than this node uses (\(ring.newest.key.fingerprint)). Replace it \
                with the line that `sudo bramble key show` prints, so that cards made from this file keep working
                """)
        default: break
        }
    }

    /// The lifecycle's own messages speak of services, which is no one's word here.
    private var quiet: Logger {
        var quiet = logger
        quiet.logLevel = .warning
        return quiet
    }

    private var nodeConfiguration: Node.Configuration {
        var node = Node.Configuration(
            name: configuration.node.name, httpPort: configuration.http.port, sealingKeys: keys.sealingKeys,
            floating: configuration.floating.routers.map {
                FloatingAddress(ip: $0.address, virtualRouterID: $0.routerID)
            },
            priority: configuration.floating.priority, interval: configuration.floating.interval,
            preempt: configuration.floating.preempt, seeds: configuration.cluster.peers)
        node.keyRing = keys.ring
        node.pairing = keys.pairing
        node.privacy = configuration.privacy
        node.preemptDelay = configuration.floating.preemptDelay
        node.spread = configuration.floating.spread
        node.mode = configuration.floating.mode == .standard ? .standard : .sealed
        node.leasedRouterID = configuration.floating.leasedRouterID
        (node.keptSite, node.activeRelease) = (files.site(), try? store.active)
        return node
    }
}
