import ArgumentParser
import ControlAPI
import OperatorTools
import Settings
import Wire

/// Where the configuration is.
struct ConfigurationOption: ParsableArguments {
    @Option(
        name: .long,
        help: .init(
            "The settings file. Default: \(ConfigurationFile.usualPaths.joined(separator: ", else ")).",
            valueName: "file"))
    var config: String?

    var file: ConfigurationFile { ConfigurationFile(config) }
}

/// Which site is meant.
struct SiteOption: ParsableArguments {
    @Option(
        name: .long,
        help: .init(
            "The host whose own site is meant, such as blog.example.org. Default: the main site.", valueName: "host"),
        transform: HostName.parse)
    var site: HostName?
}

extension HostName {
    /// Reads what a person has written for a host.
    static func parse(_ text: String) throws -> HostName {
        guard let host = HostName(text) else {
            throw ValidationError(
                "Write the name of a host, such as blog.example.org, without http:// and without a port. One with umlauts or "
                    + "accents begins with xn--: your DNS shows how it is written.")
        }
        return host
    }
}

/// How to reach the daemon.
struct DaemonOptions: ParsableArguments {
    @OptionGroup var configuration: ConfigurationOption

    @Option(
        name: .long, help: .init("The daemon's control socket, if it isn't the one in the settings.", valueName: "path")
    )
    var socket: String?

    /// Asks at ``control``.
    var client: ControlClient { ControlClient(path: control) }

    /// The socket that was named, or that the configuration names, be it good or not, or the usual one if it cannot be read.
    var control: String {
        if let socket { return socket }
        let reading = configuration.file.read()
        if reading.hidesControl, configuration.file.path != nil {
            for problem in reading.problems { Output.note("bramble: \(problem)") }
            Output.note(
                "bramble: trying the daemon at the usual place, \(reading.control). Use --socket for another one.")
        }
        return reading.control
    }

    /// Has the daemon do something, and prints its answer: `done` if it has no words for it.
    func carryOut(_ request: ControlRequest, json: Bool, done: String, isQuiet: Bool = false) throws {
        let reply = try ask(request)
        if isQuiet { return }
        json ? Output.line(try JSONText.text(reply)) : Output.say(reply.message ?? done)
    }

    /// The daemon's answer. A refusal ends the command with 1, and a daemon that can't be reached with 2.
    func ask(_ request: ControlRequest) throws -> ControlReply {
        do throws(ControlClient.Failure) {
            return try client.ask(request)
        } catch {
            if case .refused = error, "\(error)".hasPrefix("unknown command") {
                Output.note(
                    "bramble: the running Bramble is older than this command. Run `sudo systemctl restart bramble`.")
                throw ExitCode(1)
            }
            if case .refused = error { throw Output.failure(error) }
            throw Output.failure(error, code: 2)
        }
    }

    /// The node's site folder, as the settings name it.
    func siteFolder() throws -> String {
        try settings(otherwise: " Write the path of your site's folder.").site.directory
    }

    /// What the settings file says. Where it's no good, `advice` follows what is wrong in it.
    func settings(otherwise advice: String = "") throws -> Configuration {
        let reading = configuration.file.read()
        guard let configuration = reading.configuration else {
            for problem in reading.problems { Output.note("bramble: \(problem)") }
            throw ValidationError("The settings can't be read.\(advice)")
        }
        return configuration
    }

    func validate() throws {
        if socket != nil && configuration.config != nil {
            throw ValidationError("Use --config or --socket, not both.")
        }
    }
}
