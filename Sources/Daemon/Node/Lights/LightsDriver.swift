internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Wire

extension Configuration.NodeSettings {
    /// The file that saves the ACT LED's original trigger. It is next to the control socket, in a directory that a
    /// reboot clears.
    var ledTriggerFile: String { "\(controlSocket.parentDirectory)/act-light" }
}

/// Turns the node's signal (the status to show, such as "leader") into on/off levels of the LEDs, which `LightsWriter`
/// writes to the hardware.
struct LightsDriver {
    private var controller: LightController
    /// Nil if its thread couldn't be started.
    private let writer: LightsWriter?
    private var shownLevels: LightController.Levels?
    private let daemonState: DaemonState
    /// When to read the wall clock again; nil without quiet hours.
    private var nextClockCheck: Instant?
    /// The quiet hours status last published to `DaemonState`.
    private var publishedQuietHours: (status: QuietHours.Status, hours: QuietHours?) = (.lit, nil)
    /// How often to read the wall clock for quiet hours. Polling is needed because the clock may be set at any moment.
    private static let clockCheckInterval = Duration.seconds(1)

    init(configuration: Configuration.Lights, triggerFile: String, daemonState: DaemonState, logger: Logger) {
        let output = configuration.output
        self.init(quiet: configuration.quietHours, daemonState: daemonState, logger: logger) {
            LightOutputs(output, triggerFile: triggerFile, at: MonotonicClock.now())
        }
    }

    /// Creates a driver for the outputs that `outputs` opens. The closure runs on the writer's thread.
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

    /// Whether there is a working light output.
    var isAvailable: Bool { writer?.isAvailable ?? false }

    /// When `update(at:)` is next due, to change the lights or read the wall clock; nil if neither is scheduled or no
    /// output works.
    var nextDeadline: Instant? {
        isAvailable ? [controller.nextDeadline, nextClockCheck].compactMap { $0 }.min() : nil
    }

    /// Shows this signal from now on.
    mutating func show(_ signal: Signal, at now: Instant) { controller.show(signal, at: now) }

    /// Applies the light settings that differ from `before`.
    mutating func apply(_ configuration: Configuration, replacing before: Configuration, at now: Instant) {
        let lights = configuration.lights
        if lights.quietHours != before.lights.quietHours { setQuietHours(to: lights.quietHours, at: now) }
        guard lights.output != before.lights.output else { return }
        let triggerFile = configuration.node.ledTriggerFile
        writer?.replaceOutputs { LightOutputs(lights.output, triggerFile: triggerFile, at: MonotonicClock.now()) }
        shownLevels = nil
    }

    /// Sets the hours in which the lights stay off; nil for none.
    private mutating func setQuietHours(to hours: QuietHours?, at now: Instant) {
        controller.setQuietHours(to: hours, at: now)
        nextClockCheck = hours == nil ? nil : now
    }

    /// Sends the current levels to the writer if they have changed.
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

    /// Publishes the quiet hours status to `DaemonState` if it has changed.
    private mutating func publishQuietHours() {
        let status = (controller.quietHoursStatus, controller.quietHours)
        guard status != publishedQuietHours else { return }
        publishedQuietHours = status
        daemonState.update { $0.quietHours = status }
    }

    /// Turns the lights off and releases them, at shutdown.
    func stop() { writer?.stop() }
}
