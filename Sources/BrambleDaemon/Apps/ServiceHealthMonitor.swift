internal import Balancing
internal import LinuxPlatform
internal import Logging
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import WebServer
internal import Wire

/// Finds out again and again which services are on this node, and tells the node thread.
final class ServiceKeeper: Service {
    private struct State {
        var services: [Configuration.Service] = []
        /// Those that are here, by their ports at the floating addresses; nil for those that were not looked for yet.
        var found: [UInt16: Bool] = [:]
        /// Those that were here and have failed one check: Patroni sometimes says for a moment that there is no primary.
        var doubted: Set<UInt16> = []
        /// When people were told of each last.
        var toldAt: [UInt16: Instant] = [:]
    }

    private let facts: Facts
    private let mailbox: Mailbox
    private let logger: Logger
    private let state = Mutex(State())
    private let changes: AsyncStream<Void>
    private let change: AsyncStream<Void>.Continuation

    /// Between two looks: a database may become the one that is written to at any time.
    private static let pause = Duration.milliseconds(300)

    init(_ configuration: Configuration, facts: Facts, mailbox: Mailbox, logger: Logger) {
        (changes, change) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        (self.facts, self.mailbox, self.logger) = (facts, mailbox, logger)
        follow(configuration.services)
    }

    /// There are these services from now on, and no others.
    func follow(_ services: [Configuration.Service]) {
        state.withLock { state in
            // Of those that stay as they were it is known where they are.
            let same = Set(state.services.filter(services.contains).map(\.port))
            state = State(services: services, found: state.found.filter { same.contains($0.key) })
        }
        tell()
        change.yield()
    }

    func run() async throws {
        let changes = changes
        await cancelWhenGracefulShutdown {
            var watch: Task<Void, Never>?
            for await _ in changes {
                watch?.cancel()
                watch = Task { await self.watch() }
            }
            watch?.cancel()
        }
    }

    /// Each service has a task of its own: one that doesn't answer must not hold up the others.
    private func watch() async {
        let services = state.withLock(\.services)
        await withDiscardingTaskGroup { group in
            for service in services {
                group.addTask {
                    while !Task.isCancelled {
                        await self.look(for: service)
                        try? await Task.sleep(for: Self.pause)
                    }
                }
            }
        }
    }

    private func look(for service: Configuration.Service) async {
        let problem = await problem(of: service, at: facts.now.shareAddress)
        guard !Task.isCancelled else { return }
        let isHere = problem == nil
        let before = state.withLock { state -> Bool? in
            let before = state.found[service.port]
            guard isHere || before != true || problem == .refused || !state.doubted.insert(service.port).inserted else {
                return isHere
            }
            state.doubted.remove(service.port)
            state.found[service.port] = isHere
            return before
        }
        guard before != isHere else { return }
        log(service.port, isHere, after: before)
        tell()
    }

    private func problem(of service: Configuration.Service, at address: IPAddress?) async -> CopyProblem? {
        guard service.checkPort == 0 else {
            var check = AppCheck(port: service.checkPort, path: service.checkPath)
            (check.address, check.maxStatus) = (address, 200)
            return await check.run()
        }
        let probe = { await PortProbe.run(SocketAddress(ip: $0, port: service.target)) }
        let result = await probe(address ?? .v4(0x7F00_0001))
        guard result == .closed else { return result == .open ? nil : .silent }
        // It may listen for IPv6 alone. One that has both localhost addresses and no other is of no use to anybody else.
        guard await probe(.v6(0, 1)) == .open, await probe(.v4(0x7F00_0001)) != .open else { return .refused }
        return nil
    }

    /// One that comes and goes all the time is told of once a minute.
    private func log(_ port: UInt16, _ isHere: Bool, after before: Bool?) {
        guard isHere || before == true else { return }
        let now = MonotonicClock.now()
        let isNews = state.withLock { state in
            if let told = state.toldAt[port], now < told.advanced(by: .seconds(60)) { return false }
            state.toldAt[port] = now
            return true
        }
        guard isNews else { return }
        logger.notice("the service at port \(port) is \(isHere ? "on this node" : "no longer on this node")")
    }

    private func tell() {
        let (services, here) = state.withLock { state in
            (state.services, state.services.map(\.port).filter { state.found[$0] == true })
        }
        mailbox.post(.services(services, here: here))
    }
}
