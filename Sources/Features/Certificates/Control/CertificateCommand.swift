internal import ArgumentParser
internal import ClusterState
internal import ControlAPI
internal import LinuxPlatform
internal import OperatorTools
internal import Settings
internal import WebServer

struct CertificateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "certificate",
        abstract: "Show the certificate for HTTPS, renew it now, or set your own.",
        discussion: """
            EXAMPLES
              bramble certificate
              bramble certificate --json
              bramble certificate renew
              bramble certificate set fullchain.pem key.pem
            """,
        subcommands: [Show.self, Renew.self, SetFiles.self], defaultSubcommand: Show.self)

    static func print(_ report: CertificateReport, json: Bool) throws {
        json ? Output.writeLine(try JSONCoding.string(report)) : Output.write(CertificateRenderer(report: report).text)
    }

    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show",
            abstract: "Show its names, its issuer, when it expires, the next attempt and the last error.")

        @Flag(name: .long, help: "Print it as JSON, on one line.")
        var json = false

        @OptionGroup var options: DaemonOptions

        func run() throws { try CertificateCommand.print(options.send(GetCertificate()), json: json) }
    }

    struct SetFiles: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Give all nodes a certificate of your own.",
            discussion: """
                The files are read once, so run this again after a renewal. `bramble config unset https.certificate` \
                goes back to the cluster's certificates.

                EXAMPLES
                  bramble certificate set fullchain.pem key.pem
                """)

        @Argument(help: "The file with the certificate and its chain: PEM, DER or PKCS #7, at most 1 MB.")
        var fullchain: String

        @Argument(help: "The file with its key. It may be the same file.")
        var key: String

        @OptionGroup var options: SettingsOptions

        func run() throws {
            let pem = try Output.reportingErrors { try readFiles() }
            try options.change(.setCertificate(pem: pem))
        }

        /// Returns the chain and the key as PEM, without anything else that the files contain. Each may have 1 MiB.
        private func readFiles() throws(FileEditError) -> String {
            let pair: ServerCertificate
            do throws(SystemError) {
                pair = ServerCertificate(
                    chain: try WholeFile.read(fullchain, limit: 1 << 20), key: try WholeFile.read(key, limit: 1 << 20))
            } catch {
                throw FileEditError("\(error). Nothing was changed.")
            }
            if case .unusable(let reason) = pair.warning(at: nil) {
                throw FileEditError("\(fullchain) and \(key) can't be used: \(reason). Nothing was changed.")
            }
            guard let pem = pair.pem, SharedFile.value(of: pem) != nil else {
                throw FileEditError(
                    "the chain and the key have more than \(SettingKey.maxValueSize >> 10) KB. Nothing was changed. Remove "
                        + "the certificates that the chain doesn't need.")
            }
            return pem
        }
    }

    struct Renew: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "renew",
            abstract: "Ask the issuer for a new certificate now.",
            discussion: """
                Run this on any node, after you have repaired a port forward or a DNS record. Don't run it again and again: \
                Let's Encrypt allows five failures an hour for a name, and five certificates a week for the same names.

                Exit status: 0 when all names have a new certificate, 1 if one hasn't, 2 if the daemon on this machine can't \
                be reached, 3 if it takes longer than --timeout (the nodes carry on).

                EXAMPLES
                  bramble certificate renew
                  bramble certificate renew --no-wait
                """)

        @Flag(name: .long, help: "Don't wait for the result.")
        var noWait = false

        @Option(name: .long, help: .init("How long to wait, in seconds.", valueName: "seconds"))
        var timeout = 300

        @OptionGroup var options: SettingsOptions

        func validate() throws {
            guard (1...86400).contains(timeout) else {
                throw ValidationError("--timeout must be from 1 to 86400 seconds.")
            }
        }

        func run() throws {
            var report = try options.daemon.send(RenewCertificate())
            if !options.json { Output.writeMessage("The nodes are asking for a new certificate.") }
            if noWait { return options.json ? try CertificateCommand.print(report, json: true) : () }
            let watch = ProgressWatch(GetCertificate(), on: options.daemon.client, timeout: .seconds(timeout))
            while report.isRenewing, !watch.isOverdue { report = try watch.require() }
            guard report.isRenewing || report.lastError != nil else {
                return try CertificateCommand.print(report, json: options.json)
            }
            let failure =
                report.isRenewing
                ? "not done after \(timeout) s. The nodes carry on; `bramble certificate` shows the result."
                : "not all names have a new certificate. `bramble status` says what you can do."
            if options.json {
                try Output.writeJSON(report, failure: failure)
            } else {
                try CertificateCommand.print(report, json: false)
            }
            throw Output.report(ValidationError(failure), code: report.isRenewing ? 3 : 1)
        }
    }
}
