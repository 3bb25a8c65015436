import Glibc
import LinuxPlatform
import Logging
import NodeCore
import Testing
import VRRP
import Wire

@testable import Hooks
@testable import Settings
@testable import TestSupport

/// Real programs, run as hooks.
@Suite struct HookRunnerTests {
    let directory: TemporaryFolder

    init() throws { directory = try TemporaryFolder() }

    private func script(_ body: String, mode: mode_t = 0o755, name: String = "hook") throws -> String {
        let path = directory.file(name)
        try TestFiles.write(body, to: path)
        chmod(path, mode)
        return path
    }

    /// Runs the hooks of these transitions of one address, and answers what came of them when all have ended.
    private func run(
        _ hooks: HookSettings,
        _ transitions: [(RouterState, RouterState, TransitionReason)] = [(.backup, .active, .activeSilent)],
        refusal: SystemError? = nil, changedTo changed: HookSettings? = nil
    ) async throws -> HookStats {
        let runner = HookRunner(
            hooks, nodeName: "pi",
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() },
            dropPrivileges: { refusal ?? Capabilities.dropAll() })
        let address = FloatingAddress(ip: .v4(0x0A00_00FA), virtualRouterID: 51)
        var random = SystemRandomNumberGenerator()
        let node = NodeID(using: &random)
        for (from, to, reason) in transitions {
            runner.node(node, didLog: .transition(address, from: from, to: to, reason))
        }
        if let changed { runner.update(changed) }
        // A runner that is told to end runs what waits first.
        await withTaskGroup(of: Void.self) { group in
            group.addTask { try? await runner.run() }
            group.cancelAll()
        }
        return runner.stats
    }

    private func hooks(_ command: [String], deadline: Duration = .seconds(20)) -> HookSettings {
        var hooks = HookSettings()
        hooks.onLeader = command
        hooks.timeout = deadline
        return hooks
    }

    @Test("a hook that waits while the settings change runs the new command, or none")
    func changedSettings() async throws {
        let replaced = try await run(hooks(["/bin/false"]), changedTo: hooks(["/bin/true"]))
        #expect(replaced.lastResults[.leader]?.outcome == .succeeded)
        let removed = try await run(hooks(["/bin/false"]), changedTo: hooks([]))
        #expect(removed.counts.isEmpty)
    }

    @Test("where privileges cannot be given up, nothing is run with them, and that is said")
    func keepsPrivileges() async throws {
        let out = directory.file("out")
        let path = try script("#!/bin/sh\necho run >\"\(out)\"\n")
        let refusal = SystemError(operation: "give up the thread's capabilities", code: EPERM, advice: "Allow it.")
        let hookState = try await run(hooks([path]), refusal: refusal)
        #expect(access(out, F_OK) != 0)
        guard case .notStarted(let why) = hookState.lastResults[.leader]?.outcome else {
            Issue.record("\(String(describing: hookState.lastResults[.leader]))")
            return
        }
        #expect(why.contains("bramble's privileges") && why.contains("Allow it."))
    }

    @Test("a program gets its arguments as they are, its environment and nothing else of the daemon's")
    func inheritsNothing() async throws {
        let out = directory.file("out")
        let path = try script(
            """
            #!/bin/sh
            exec >"\(out)"
            echo "arguments $#:$1:$2"
            /usr/bin/env | /usr/bin/sort
            echo "descriptors $(echo $(ls /proc/$$/fd))"
            echo "input $(readlink /proc/$$/fd/0)"
            echo "session $(cut -d' ' -f5,6 /proc/$$/stat) of $$"
            echo "directory $(pwd)"
            grep -E '^(Cap(Prm|Eff|Amb)|VmLck):' /proc/$$/status
            # Of a program that it runs: the shell itself blocks signals while it starts one.
            grep '^SigBlk:' /proc/self/status
            """)
        // A descriptor that forgot to close itself.
        let leak = open("/dev/zero", O_RDONLY)
        defer { close(leak) }
        let hookState = try await run(hooks([path, "$HOME", "a b"]))
        #expect(hookState.lastResults[.leader]?.outcome == .succeeded)
        let text = try TestFiles.read(out)
        #expect(text.contains("arguments 2:$HOME:a b\n"))
        #expect(text.contains("BRAMBLE_ADDRESS=10.0.0.250\n") && text.contains("BRAMBLE_STATE=leader\n"))
        #expect(!text.contains("HOME=") && !text.contains("/dev/zero"))
        let descriptors = text.split(separator: "\n").first { $0.hasPrefix("descriptors") }?.split(separator: " ")
        // The shell keeps its script and the old output open.
        #expect((descriptors?.count ?? 99) <= 6, "\(text)")
        #expect(text.contains("input /dev/null\n") && text.contains("directory /\n"))
        let session = text.split(separator: "\n").first { $0.hasPrefix("session") }?.split(separator: " ") ?? []
        #expect(session.count == 5 && session[1] == session[4] && session[2] == session[4], "\(text)")
        // Where the limit of locked memory cannot be lifted, CAP_IPC_LOCK (bit 14) stays.
        for (field, allowed) in [("CapPrm", UInt64(1 << 14)), ("CapEff", 1 << 14), ("CapAmb", 0), ("SigBlk", 0)] {
            let line = text.split(separator: "\n").first { $0.hasPrefix("\(field):") }
            let mask = try #require(line.flatMap { UInt64($0.drop { $0 != "\t" }.dropFirst(), radix: 16) })
            #expect(mask & ~allowed == 0, "\(text)")
        }
    }

    @Test(
        "a program that fails is told apart by how",
        arguments: [
            ("#!/bin/sh\nexit 3\n", mode_t(0o755), HookResult.Outcome.failed(3)),
            ("#!/bin/sh\nkill -9 $$\n", 0o755, .signalled(9)),
            ("#!/nowhere/sh\n", 0o755, .notFound), ("#!/bin/sh\n", 0o644, .notExecutable("Permission denied")),
            ("no program", 0o755, .notExecutable("Exec format error")),
        ])
    func failures(body: String, mode: mode_t, outcome: HookResult.Outcome) async throws {
        let hookState = try await run(hooks([try script(body, mode: mode)]))
        #expect(hookState.lastResults[.leader]?.outcome == outcome)
        #expect(hookState.counts[.leader] == [outcome.name: 1])
    }

    @Test("a program that is not there is said to be missing")
    func missing() async throws {
        let hookState = try await run(hooks([directory.file("none")]))
        #expect(hookState.lastResults[.leader]?.outcome == .notFound)
    }

    @Test("one that takes too long is ended with all that it has started, also when it does not listen")
    func deadline() async throws {
        let pids = directory.file("pids")
        let path = try script(
            """
            #!/bin/sh
            trap '' TERM
            (trap '' TERM; echo >>"\(pids)" "$(exec sh -c 'echo $PPID')"; while :; do sleep 60 & wait; done) &
            echo $$ >>"\(pids)"
            while :; do sleep 60 & wait; done
            """)
        // Time enough for both to begin on a busy machine.
        let hookState = try await run(hooks([path], deadline: .seconds(5)))
        let result = try #require(hookState.lastResults[.leader])
        #expect(result.outcome == .timedOut)
        #expect(result.message(command: [path], timeout: .seconds(5)).contains("deadline"))
        let numbers = try TestFiles.read(pids).split(separator: "\n").compactMap { pid_t($0) }
        #expect(numbers.count == 2)
        for number in numbers { #expect(Self.isGone(number), "\(number) still runs") }
    }

    /// A killed process may be a zombie for a moment, until its new parent looks.
    private static func isGone(_ process: pid_t) -> Bool {
        for _ in 0..<500 {
            let state = (try? TestFiles.read("/proc/\(process)/stat"))?.split(separator: " ").dropFirst(2).first
            if state == nil || state == "Z" { return true }
            usleep(10_000)
        }
        return false
    }

    @Test("one that ends and leaves a program behind is done, and what it left goes on")
    func leavesProgram() async throws {
        let pid = directory.file("pid")
        let path = try script("#!/bin/sh\nsleep 30 &\necho $! >'\(pid)'\n")
        let hookState = try await run(hooks([path]))
        #expect(hookState.lastResults[.leader]?.outcome == .succeeded)
        let number = try #require(pid_t(try TestFiles.read(pid).dropLast()))
        #expect(kill(number, SIGKILL) == 0)
    }

    @Test("one that prints without end is read on, and ends at its deadline")
    func prints() async throws {
        let hookState = try await run(
            hooks([try script("#!/bin/sh\nexec yes\n")], deadline: .milliseconds(300)))
        #expect(hookState.lastResults[.leader]?.outcome == .timedOut)
    }

    @Test("each change has its own hook, and what is not configured is not run")
    func several() async throws {
        let out = directory.file("out")
        var hooks = hooks([try script("#!/bin/sh\necho $BRAMBLE_STATE >>'\(out)'\n")])
        hooks.onFault = hooks.onLeader
        let hookState = try await run(
            hooks, [(.backup, .active, .activeSilent), (.active, .backup, .higherTieBreaker)])
        #expect(try TestFiles.read(out) == "leader\n")
        #expect(hookState.lastResults[.backup] == nil)
    }
}
