internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import OperatorTools
internal import Settings

extension HomeCommand {
    struct Invite: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "invite",
            abstract: "Print a code with which another home joins this one.",
            discussion: """
                The code works once. Whoever has it gets your sites, private pages and secrets, so pass it on like a \
                password. Only the code goes to the standard output. This needs root.

                The other home dials the address. If only the other home can be reached, such as a VPS, give its address \
                with --their-address instead.

                EXAMPLES
                  sudo bramble home invite parents --address home.example.org
                  sudo bramble home invite friend --address 203.0.113.7:8443 --follow-only
                  sudo bramble home invite vps --their-address vps.example.org
                """)

        @Argument(help: "A name for the other home: lowercase letters, digits and hyphens.", transform: Pasted.name)
        var name: String

        @Option(
            name: .long,
            help: """
                Where this home is reached: a name or an IP address, with :PORT unless that is 443. Up to four times. \
                Default: as before.
                """)
        var address: [String] = []

        @Option(
            name: .long, help: .init("Where the other home is reached, so that this one dials.", valueName: "address"))
        var theirAddress: [String] = []

        @Flag(name: .long, help: "The other home serves, but can't change anything.")
        var followOnly = false

        @Flag(name: .long, help: "With --follow-only: it also gets your credentials for other services.")
        var shareCredentials = false

        @Option(name: .long, help: .init("How long the code works, up to 168h.", valueName: "time"))
        var validFor = "24h"

        @OptionGroup var options: SettingsOptions

        private struct Result: Encodable {
            let name: String
            let code: String
        }

        private var seconds: UInt32? {
            let hours = validFor.hasSuffix("h") ? UInt8(validFor.dropLast()).map { Duration.seconds(3600) * $0 } : nil
            let seconds = (hours ?? DurationFormat.parse(validFor)).flatMap { UInt32(exactly: $0.components.seconds) }
            return seconds.flatMap { (1...HomeRequest.maxLifetime).contains($0) ? $0 : nil }
        }

        func validate() throws {
            guard seconds != nil else { throw ValidationError("Write a time from 1s to 168h, such as 30min or 48h.") }
            guard followOnly || !shareCredentials else {
                throw ValidationError("--share-credentials belongs to --follow-only. Any other home gets them anyway.")
            }
        }

        func run() throws {
            var request = HomeRequest(.invite, name: name, addresses: address)
            (request.theirAddresses, request.seconds) = (theirAddress, seconds)
            (request.followsOnly, request.sharesCredentials) = (followOnly, shareCredentials)
            let reply = try options.send(request)
            let code = reply.invitationCode ?? ""
            if let note = reply.message { Output.writeDiagnostic(note) }
            if options.json { return Output.writeLine(try JSONCoding.string(Result(name: name, code: code))) }
            Output.writeLine(code)
            Output.writeDiagnostic(
                "In the other home, run `sudo bramble home join -` and paste this code. It works once, for \(validFor). "
                    + "Keep it secret. To withdraw it, run `bramble home remove \(name)`.")
        }
    }

    struct Join: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "join",
            abstract: "Join another home, with the code that it has printed.",
            discussion: """
                The sites, apps and site settings of the other home replace those of this one, so the command asks first. \
                It needs root.

                EXAMPLES
                  sudo bramble home join CODE
                  sudo bramble home join - --yes < code.txt
                  sudo bramble home join CODE --address parents.example.org
                """)

        @Argument(help: "The code, which may have line breaks. Without it, or with -, it is asked for.")
        var code: [String] = []

        @Option(name: .long, help: "Where the other homes can reach this one, if they can. Up to four times.")
        var address: [String] = []

        @Flag(name: .long, help: "Don't ask.")
        var yes = false

        @OptionGroup var options: SettingsOptions

        func run() throws {
            let join: JoinRequest
            do { join = try JoinRequest(code.isEmpty || code == ["-"] ? readCode() : code.joined()) } catch {
                throw Output.report(error)
            }
            guard yes || ConfirmationPrompt.isInteractive else {
                throw Output.report(ValidationError("\(join.consequences) Nothing was changed. To join, add --yes."))
            }
            if !yes { try ConfirmationPrompt.require(join.consequences, "Join?") }
            if join.waitsForInviter, !options.json { Output.writeDiagnostic("Waiting for the other home to connect.") }
            try options.execute(join.request(addresses: address))
        }

        /// Reads up to the end of the input. On a terminal, it also stops at an empty line, or when the code is complete.
        private func readCode() -> String {
            let isTerminal = isatty(STDIN_FILENO) == 1
            if isTerminal { Output.writeDiagnostic("Paste the code, and press Enter:") }
            var bytes: [UInt8] = []
            var text: String { String(decoding: bytes, as: UTF8.self) }
            while bytes.count <= JoinRequest.maxLength, let byte = UInt8(exactly: getchar()) {
                if isTerminal, byte == 10, bytes.last == 10 || (try? JoinRequest(text)) != nil { break }
                bytes.append(byte)
            }
            return text
        }
    }
}
