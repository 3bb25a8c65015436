internal import LinuxPlatform
internal import Logging
internal import Wire

/// Executes the steps of an `MDNSStateMachine` over a D-Bus connection to Avahi, and logs status changes.
struct MDNSDriver {
    private static let busToken = Poller.Token(1)

    private(set) var stateMachine: MDNSStateMachine
    private let poller: Poller
    private var client: AvahiClient?
    private var interest = Poller.Interest.readable
    private let logger: Logger
    /// When the state machine last had no step to execute.
    private var lastPolledAt = Instant.zero
    private var lastLoggedStatus: MDNSStatus?

    init(_ stateMachine: MDNSStateMachine, poller: Poller, logger: Logger) {
        self.stateMachine = stateMachine
        self.poller = poller
        self.logger = logger
    }

    /// Processes pending Avahi events, then executes steps until none is left.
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

    /// Updates the poller's interest in the D-Bus socket, and returns when `reconcile` is due if no event arrives.
    mutating func prepareToWait() -> Instant? {
        if let client, client.interest != interest {
            interest = client.interest
            do { try poller.modify(client.descriptor, token: Self.busToken, for: interest) } catch {
                handleFailure(.noBus("\(error)"))
            }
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
            // D-Bus sends a signal when avahi-daemon appears.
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

    /// Closes the D-Bus connection, which makes Avahi drop this client's records and browsers.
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
