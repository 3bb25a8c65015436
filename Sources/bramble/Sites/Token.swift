import ArgumentParser
import ControlAPI
import Glibc
import OperatorTools

struct Token: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Let programs publish your site over HTTPS or HTTP.",
        discussion: """
            A token is a password for one program or computer. Whoever has it can replace your site, \
            and can do nothing else. It works from anywhere over HTTPS, and from your own network over HTTP.

            Exit status: 0 when it's done, 1 if it can't be, 2 if the daemon on this machine can't be reached.

            EXAMPLES
              bramble token new --name laptop
              bramble token list
              bramble token revoke laptop
            """,
        subcommands: [New.self, List.self, Revoke.self])

    struct New: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Make a token, and print it once.",
            discussion: """
                It's valid on every node. Only the token itself goes to the standard output, so scripts can take it from \
                there.

                EXAMPLES
                  bramble token new --name laptop
                  TOKEN=$(bramble token new --name build)
                """)

        @Option(name: .long, help: "What it's for, so that you can find it again: a computer or a program.")
        var name: String

        @Flag(name: .long, help: "Print the result as JSON, on one line.")
        var json = false

        @OptionGroup var options: DaemonOptions

        private struct CreatedToken: Encodable {
            let name: String
            let token: String
        }

        func run() throws {
            let secret = TokenSecret()
            _ = try options.send(.newToken(name: name, digest: secret.digest))
            if json { return Output.writeLine(try JSONCoding.string(CreatedToken(name: name, token: secret.text))) }
            Output.writeLine(secret.text)
            Output.writeDiagnostic(
                "Keep this token: it isn't shown again. Whoever has it can replace your site. To take that "
                    + "back, run `bramble token revoke \(ShellWord.quoted(name))`.")
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List the tokens by name.")

        @Flag(name: .long, help: "Print the list as JSON, on one line.")
        var json = false

        @OptionGroup var options: DaemonOptions

        func run() throws {
            let tokens = try options.send(.tokens).tokens ?? []
            if json { return Output.writeLine(try JSONCoding.string(tokens)) }
            Output.write(TokenTable(tokens, terminal: .detect(descriptor: STDOUT_FILENO)).text)
        }
    }

    struct Revoke: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Make a token invalid, on every node.",
            discussion: """
                EXAMPLES
                  bramble token revoke laptop
                """)

        @Argument(help: "The token's name. `bramble token list` shows it.")
        var name: String

        @Flag(name: .long, help: "Print the result as JSON, on one line.")
        var json = false

        @OptionGroup var options: DaemonOptions

        func run() throws {
            try options.execute(.revokeToken(name: name), json: json, defaultMessage: "revoked")
        }
    }
}
