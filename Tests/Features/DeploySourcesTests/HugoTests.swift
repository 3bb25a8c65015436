import Settings
import Testing

@testable import DeploySources

@Suite struct HugoTests {
    @Test(arguments: [
        (".hvm", "v0.150.0/extended\n"), (".tool-versions", "nodejs 22.1.0\r\nhugo extended_0.150.0\r\n"),
        (".github/workflows/a.yml", "# HUGO_VERSION: 0.1.0\nDART_SASS_VERSION: 1.9.0\nHUGO_VERSION: 0.150.0"),
        (".github/workflows/a.yml", "uses: peaceiris/actions-hugo@v2.6.0\nwith:\n  hugo-version: '0.150'"),
        (".gitlab-ci.yml", "image: registry.gitlab.com/pages/hugo/hugo_extended:0.150.0"),
        (".gitlab-ci.yml", "image: hugomods/hugo:exts-0.150.0"),
        ("build.sh", "go install github.com/gohugoio/hugo@v0.150.0"),
        ("package.json", #"{"version": "1.0.0", "devDependencies": {"hugo-extended": "^0.150.0"}}"#),
        ("hugo.toml", "[module.hugoVersion]\nextended = true\nmin = '0.100.0'\nmax = '0.150.0'"),
    ])
    func aRepositoryNamesItsVersion(path: String, text: String) {
        #expect(HugoProject([path: text], folder: "").version?.description == "0.150.0")
    }

    @Test func aMinimumAndLatestPinNothing() {
        let files = ["hugo.yaml": "hugoVersion:\n  min: 0.80.0", ".github/workflows/a.yml": "hugo-version: latest"]
        #expect(HugoProject(files, folder: "").version == nil)
    }

    @Test(arguments: [
        ("0.150", "hugo_extended_0.150.0_linux-arm64"), ("0.102.3", "hugo_extended_0.102.3_Linux-ARM64"),
        ("0.53.0", "hugo_0.53_Linux-ARM64"),
        ("hugo v0.150.0-3f5473b+extended darwin/arm64", "hugo_extended_0.150.0_linux-arm64"),
    ])
    func theBestArchiveOfAReleaseIsChosen(version: String, name: String) {
        let checksums = "aa  hugo_0.150.0_linux-arm64.tar.gz\nbb  \(name).deb\ncc  \(name).tar.gz\n"
        #expect(HugoVersion(version)?.archive(for: "arm64", in: checksums)?.sha256 == "cc")
        #expect(HugoVersion(version)?.archive(for: "amd64", in: checksums)?.name == nil)
    }
}
