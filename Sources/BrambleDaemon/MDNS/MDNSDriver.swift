internal import ControlAPI
internal import LinuxPlatform
internal import Logging
internal import Wire

/// Carries out what a keeper of a name decides, with a connection to the bus, and logs how it goes.
struct NameDesk {
    private static let bus = Poller.Token(1)

    private(set) var keeper: NameKeeper
    private let poller: Poller
    private var client: AvahiClient?
    private var interest = Poller.Interest.reading
    private let logger: Logger
    /// When there was nothing left to do.
    private var lookedAt = Instant.zero
    /// What the log was told last.
    private var told: NameStanding?

    init(_ keeper: NameKeeper, poller: Poller, logger: Logger) {
        self.keeper = keeper
        self.poller = poller
        self.logger = logger
    }

    /// Hears the news, and does what follows until nothing is left to do.
    mutating func turn(_ wish: NameWish) {
        keeper.want(wish)
        hear()
        lookedAt = MonotonicClock.now()
        while let step = keeper.nextStep(at: lookedAt) {
            carryOut(step)
            hear()
            lookedAt = MonotonicClock.now()
        }
        tell(keeper.standing)
    }

    /// When the next turn is due though nothing has happened; has the poller watch the bus for what may happen.
    mutating func deadline() throws(SystemError) -> Instant? {
        if let client, client.interest != interest {
            interest = client.interest
            try poller.change(client.descriptor, token: Self.bus, for: interest)
        }
        let deadlines = [client?.deadline, keeper.nextDeadline(after: lookedAt)]
        return deadlines.compactMap { $0 }.min()
    }

    private mutating func hear() {
        guard let client else { return }
        do throws(SystemError) {
            for news in try client.news() { keeper.heard(news, at: MonotonicClock.now()) }
            if client.isBegun, !keeper.isJoined { hangUp() }
        } catch {
            part(.noBus("\(error)"))
        }
    }

    private mutating func carryOut(_ step: NameKeeper.Step) {
        do throws(AvahiFailure) {
            switch step {
            case .join: try join()
            case .publish(let publication): try publish(publication)
            case .withdraw(let handle):
                try client?.withdraw(handle)
                keeper.withdrawn(handle)
            }
        } catch {
            part(.failed("\(error)"))
        }
    }

    private mutating func publish(_ publication: NameKeeper.Publication) throws(AvahiFailure) {
        do throws(AvahiFailure) {
            guard let handle = try client?.publish(keeper.records(of: publication)) else { throw .absent }
            keeper.published(publication, as: handle, at: MonotonicClock.now())
        } catch {
            guard error == .collision else { throw error }
            keeper.refused(publication, .failed("\(error)"), at: MonotonicClock.now())
        }
    }

    private mutating func join() throws(AvahiFailure) {
        do throws(SystemError) {
            if client == nil { client = try connect() }
        } catch {
            return part(.noBus("\(error)"))
        }
        do throws(AvahiFailure) {
            if let state = try client?.begin(watching: keeper.watched) {
                keeper.joined(state, at: MonotonicClock.now())
            }
        } catch {
            guard error == .absent else { throw error }
            // The bus tells when it comes.
            keeper.missed(.absent, at: MonotonicClock.now())
        }
    }

    private func connect() throws(SystemError) -> AvahiClient {
        let client = try AvahiClient()
        try poller.add(client.descriptor, token: Self.bus)
        return client
    }

    private mutating func part(_ trouble: NameTrouble) {
        hangUp()
        keeper.missed(trouble, at: MonotonicClock.now())
    }

    /// Ends the connection: whatever Avahi did for us, or may still do, ends with it.
    private mutating func hangUp() {
        client = nil
        interest = .reading
    }

    private mutating func tell(_ standing: NameStanding) {
        guard standing.isNews(after: told) else { return }
        told = standing
        let report = NameReport(keeper.name, standing)
        switch standing {
        case .taken: logger.warning("\(report.problem ?? report.text)")
        case .published: logger.notice("\(report.text)")
        default: logger.info("\(report.text)")
        }
    }
}
