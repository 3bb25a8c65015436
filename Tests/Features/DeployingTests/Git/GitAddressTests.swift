import Deploying
import Testing

@Suite struct GitAddressTests {
    @Test(arguments: [
        "https://github.com/you/blog", "http://GitHub.com:3000/You/Blog.git/", "git://github.com/you/blog.git",
        "git@github.com:you/blog.git", "git@github.com:/you/blog", "ssh://git@github.com:2222/you/blog",
    ])
    func allAddressesOfARepositoryHaveOneIdentity(text: String) throws {
        let address = try #require(GitAddress(text))
        #expect(address.identity == "github.com/you/blog")
        #expect(address.isSSH == text.contains("@"))
    }

    @Test(arguments: [
        "", "/srv/blog.git", "../blog", "file:///srv/blog", "ext::true", "ftp://example.org/blog", "example.org:blog",
        "--version", "ssh://-v/blog", "ssh://-v@example.org/blog", "git@example.org:-v", "https://example.org/",
        "https://you:password@example.org/blog", "https://example.org/a b", "https://example.org/a\n",
        "https://example.org:99999/blog", "https://*.example.org/blog", "https://example.org/blog?x", "https://[::1/a",
        "https://example.org/" + String(repeating: "a", count: GitAddress.maxLength),
    ])
    func otherTransportsOptionsAndPasswordsAreRefused(text: String) { #expect(GitAddress(text) == nil) }

    @Test func aHostHasANameInKnownHostsForEachPort() throws {
        let address = try #require(GitAddress("ssh://git@[FD00::1]/blog"))
        #expect(address.hasKnownHostsName("fd00::1") && address.hasKnownHostsName("[fd00::1]:2222"))
        for name in ["fd00::12", "*", "[fd00::1]:22,*", "[fd00::1]:"] { #expect(!address.hasKnownHostsName(name)) }
    }
}
