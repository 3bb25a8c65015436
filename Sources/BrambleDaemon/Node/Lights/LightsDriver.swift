internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Wire

extension Configuration.NodeSettings {
    /// Where it is kept what the ACT light showed before: beside the control socket, in a directory that a restart of the
    /// machine empties.
    var ledTriggerFile: String { "\(controlSocket.parentDirectory)/act-light" }
}

/// Drives whatever lights there are by the table of signals. What is to be lit is decided here; `LightsWriter` sets it.
struct LightsDriver {
    private var controller: LightController
    /// Nil where its thread cannot be started.
    private let writer: LightsWriter?
    private var shownLevels: LightController.Levels?
    private let daemonState: DaemonState
    /// When to look at the clock again; nil where no hour is quiet.
    private var nextClockCheck: Instant?
    /// How things stand with quiet hours, as others were told last.
    private var publishedQuietHours: (standing: QuietHours.Status, hours: QuietHours?) = (.lit, nil)
    /// The clock that people see may be set at any moment.
    private static let clockCheckInterval = Duration.seconds(1)

    init(configuration: Configuration.Lights, triggerFile: String, daemonState: DaemonState, logger: Logger) {
        let output = configuration.output
        self.init(quiet: configuration.quietHours, daemonState: daemonState, logger: logger) {
            LightOutputs(output, triggerFile: triggerFile, at: MonotonicClock.now())
        }
    }

    /// Drives those that `outputs` makes, on another thread.
    init(quiet: QuietHours?, daemonState: DaemonState, logger: Logger, outputs: @escaping @Sendable () -> LightOutputs)
    {
        self.daemonState = daemonState
        do throws(SystemError) {
            writer = try LightsWriter(daemonState: daemonState, logger: logger, outputs: outputs)
        } catch {
            writer = nil
            daemonState.update { $0.lightsProblem = "\(error)" }
        }
        let now = MonotonicClock.now()
        controller = LightController(at: now)
        WallClock.loadTimeZone()
        setQuietHours(to: quiet, at: now)
    }

    /// Whether there are any that it drives.
    var isAvailable: Bool { writer?.isAvailable ?? false }

    /// When the lights change next; nil if there are none.
    var nextDeadline: Instant? {
        isAvailable ? [controller.nextDeadline, nextClockCheck].compactMap { $0 }.min() : nil
    }

    /// Shows this signal from now on.
    mutating func show(_ signal: Signal, at now: Instant) { controller.show(signal, at: now) }

    /// Stays dark in these hours from now on; nil for none.
    mutating func setQuietHours(to hours: QuietHours?, at now: Instant) {
        controller.setQuietHours(to: hours, at: now)
        nextClockCheck = hours == nil ? nil : now
    }

    /// Has the lights set as they should be now.
    mutating func update(at now: Instant) {
        writer?.reportIfStalled(at: now)
        guard isAvailable else { return }
        if let due = nextClockCheck, due <= now {
            nextClockCheck = now.advanced(by: Self.clockCheckInterval)
            controller.update(minuteOfDay: WallClock.minuteOfDay(), at: now)
        }
        publishQuietHours()
        guard shownLevels == nil || controller.nextDeadline.map({ $0 <= now }) == true else { return }
        let levels = controller.levels(at: now)
        guard levels != shownLevels else { return }
        shownLevels = levels
        writer?.show(levels)
    }

    /// Lets others see whether the hour keeps the lights dark.
    private mutating func publishQuietHours() {
        let status = (controller.quietHoursStatus, controller.quietHours)
        guard status != publishedQuietHours else { return }
        publishedQuietHours = status
        daemonState.update { $0.quietHours = status }
    }

    /// Dark: this node is about to end.
    func stop() { writer?.stop() }
}
