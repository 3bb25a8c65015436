internal import ControlAPI
internal import LinuxPlatform
internal import Logging
internal import Wire

/// Carries out what a keeper of a name decides, with a connection to the bus, and logs how it goes.
struct MDNSDriver {
    private static let busToken = Poller.Token(1)

    private(set) var stateMachine: MDNSStateMachine
    private let poller: Poller
    private var client: AvahiClient?
    private var interest = Poller.Interest.readable
    private let logger: Logger
    /// When there was nothing left to do.
    private var lastPolledAt = Instant.zero
    /// What the log was told last.
    private var lastLoggedStatus: MDNSStatus?

    init(_ stateMachine: MDNSStateMachine, poller: Poller, logger: Logger) {
        self.stateMachine = stateMachine
        self.poller = poller
        self.logger = logger
    }

    /// Hears the news, and does what follows until nothing is left to do.
    mutating func reconcile(_ desired: MDNSDesiredState) {
        stateMachine.setDesiredState(desired)
        receiveEvents()
        lastPolledAt = MonotonicClock.now()
        while let step = stateMachine.nextStep(at: lastPolledAt) {
            execute(step)
            receiveEvents()
            lastPolledAt = MonotonicClock.now()
        }
        logStatus(stateMachine.status)
    }

    /// When the next turn is due though nothing has happened; has the poller watch the bus for what may happen.
    mutating func prepareToWait() throws(SystemError) -> Instant? {
        if let client, client.interest != interest {
            interest = client.interest
            try poller.modify(client.descriptor, token: Self.busToken, for: interest)
        }
        let deadlines = [client?.deadline, stateMachine.nextDeadline(after: lastPolledAt)]
        return deadlines.compactMap { $0 }.min()
    }

    private mutating func receiveEvents() {
        guard let client else { return }
        do throws(SystemError) {
            for event in try client.readEvents() { stateMachine.handle(event, at: MonotonicClock.now()) }
            if client.isBrowsing, !stateMachine.isConnected { closeConnection() }
        } catch {
            handleFailure(.noBus("\(error)"))
        }
    }

    private mutating func execute(_ step: MDNSStateMachine.Step) {
        do throws(AvahiError) {
            switch step {
            case .connect: try connectToAvahi()
            case .publish(let group): try publish(group)
            case .withdraw(let handle):
                try client?.withdraw(handle)
                stateMachine.didWithdraw(handle)
            }
        } catch {
            handleFailure(.failed("\(error)"))
        }
    }

    private mutating func publish(_ group: MDNSStateMachine.RecordGroup) throws(AvahiError) {
        do throws(AvahiError) {
            guard let handle = try client?.publish(stateMachine.records(of: group)) else { throw .notRunning }
            stateMachine.didPublish(group, as: handle, at: MonotonicClock.now())
        } catch {
            guard error == .collision else { throw error }
            stateMachine.publishFailed(group, .failed("\(error)"), at: MonotonicClock.now())
        }
    }

    private mutating func connectToAvahi() throws(AvahiError) {
        do throws(SystemError) {
            if client == nil { client = try openBusConnection() }
        } catch {
            return handleFailure(.noBus("\(error)"))
        }
        do throws(AvahiError) {
            if let state = try client?.startBrowsing(for: stateMachine.watchedKeys) {
                stateMachine.didConnect(state, at: MonotonicClock.now())
            }
        } catch {
            guard error == .notRunning else { throw error }
            // The bus tells when it comes.
            stateMachine.connectionFailed(.avahiNotRunning, at: MonotonicClock.now())
        }
    }

    private func openBusConnection() throws(SystemError) -> AvahiClient {
        let client = try AvahiClient()
        try poller.add(client.descriptor, token: Self.busToken)
        return client
    }

    private mutating func handleFailure(_ problem: MDNSProblem) {
        closeConnection()
        stateMachine.connectionFailed(problem, at: MonotonicClock.now())
    }

    /// Ends the connection: whatever Avahi did for us, or may still do, ends with it.
    private mutating func closeConnection() {
        client = nil
        interest = .readable
    }

    private mutating func logStatus(_ status: MDNSStatus) {
        guard status.shouldLog(after: lastLoggedStatus) else { return }
        lastLoggedStatus = status
        let report = MDNSReport(stateMachine.name, status)
        switch status {
        case .conflict: logger.warning("\(report.problem ?? report.text)")
        case .published: logger.notice("\(report.text)")
        default: logger.info("\(report.text)")
        }
    }
}
