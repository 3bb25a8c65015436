internal import Alerting
internal import ClusterState
internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import Membership
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Reports on the images, and takes the owner's requests.
struct ImageReporter: Job {
    private struct Project: Codable {
        /// The top-level files by name, with a slash after a folder's.
        let files: [String: String]
    }

    private struct Recognition: Codable {
        let recipe: ProjectRecipe?
        /// Whether this node can run images.
        let supported: Bool
    }

    let context: any FeatureContext
    let local: LocalImages
    /// Whether this node downloads images in place of a worker that is too old.
    let isSubstitute = LatestValue(false)
    private let hasImages = LatestValue(false)
    private let olderNodes = LatestValue<[String]>([])

    init(context: any FeatureContext, local: LocalImages) {
        (self.context, self.local) = (context, local)
        hasImages.publish(!Self.apps(in: context.node.view.configuration).isEmpty)
    }

    private static func apps(in configuration: Configuration) -> [Configuration.App] {
        configuration.programs.filter(\.container.isEnabled)
    }

    var subscriptions: [SettingsSubscription] {
        [SettingsSubscription(to: \.programs) { hasImages.publish($0.contains(where: \.container.isEnabled)) }]
    }

    func stateKeys(in configuration: Configuration) -> [String] {
        Self.apps(in: configuration).map { ImageActivity.key(of: $0.name) }
    }

    /// Asks the nodes for their support whenever one has started or stopped.
    func run() async {
        await hasImages.run(forEach: { $0 ? true : nil }) { _ in
            var last: (sessions: [Session], survey: NodeSurvey)?
            repeat {
                let sessions = (context.node.view.node?.members ?? []).filter(\.state.isPresent).map(\.session)
                let survey =
                    if let last, last.sessions == sessions { last.survey } else { await NodeSurvey(context.peers) }
                last = survey.nodes.count + survey.olderNodes.count == sessions.count ? (sessions, survey) : nil
                olderNodes.publish(survey.olderNodes.map(\.name))
                let substitute = survey.substitute(for: context.changes.worker.jobWorker)
                isSubstitute.publish(
                    substitute != nil && substitute == context.node.view.node?.session.node
                        && context.homes.followerRule == nil)
            } while await sleepUnlessCancelled(.seconds(5))
        }
    }

    // MARK: - Requests

    var handlers: [OperationHandler] { [OperationHandler(UpdateImage.self) { try await requestUpdate(of: $0.app) }] }

    var routes: [Route] {
        [
            Route(
                .post, "/api/projects/recognize", scope: .admin,
                summary: "Proposes an image and commands for a project, given its top-level files.", body: Project.self,
                maxBodySize: 1 << 20, returns: Recognition.self
            ) { _, project in
                Recognition(recipe: ProjectRecipe.recognize(project.files), supported: ContainerJob.isSupported)
            }
        ]
    }

    /// Stores the request, so that it also reaches a worker in another home, or the next one.
    private func requestUpdate(of name: String) async throws(Refusal) -> UpdateImage.Output {
        guard Self.apps(in: context.node.view.configuration).contains(where: { $0.name == name }) else {
            throw Refusal("no app with this name has an image. Publish a new version of a program instead")
        }
        if let refusal = context.homes.followerRule?.publishRefusal { throw Refusal(String(refusal.dropLast())) }
        let records = context.node.records
        let finished = records.value(ImageState.self, at: ImageState.key(of: name))?.finishedRequest ?? 0
        let request = max(ImageState.request(of: name, in: records), finished) &+ 1
        guard await context.node.setValue(request, at: ImageState.requestKey(of: name)) else {
            throw Refusal("nothing was started, because this node can't store the request. Try another node")
        }
        return UpdateImage.Output(request: request)
    }

    // MARK: - Reports

    func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport) {
        guard let node = view.node, case let apps = Self.apps(in: view.configuration), !apps.isEmpty else { return }
        report[.images] = apps.map { status(of: $0, node, view.configuration) }
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        guard let node = view.node, case let apps = Self.apps(in: view.configuration), !apps.isEmpty else { return [] }
        var conditions = apps.map { status(of: $0, node, view.configuration) }.filter { $0.state == .failed }.map {
            Condition(.image, $0.app, message: $0.text)
        }
        let problems = apps.compactMap { localProblem(of: $0, node) }
        if !problems.isEmpty { conditions.append(node.condition(.localImage, problems.joined(separator: " "))) }
        if case let names = olderNodes.value, !names.isEmpty {
            let message =
                "An older version of Bramble runs on \(HumanFormat.list(names)). It can't run the image of "
                + "\(HumanFormat.list(apps.map(\.name))). The other nodes do. Update it."
            conditions.append(Condition(.oldVersion, message: message))
        }
        return conditions
    }

    private func status(of app: Configuration.App, _ node: NodeSnapshot, _ configuration: Configuration) -> ImageStatus
    {
        let release = node.site.currentEdition(of: AppSite.host(of: app.name))?.release
        let (current, name) = (local.knownContents(of: release), app.name)
        let state = node.records.value(ImageState.self, at: ImageState.key(of: name)) ?? ImageState()
        let hashes = ImageState.hashes(of: app, login: configuration.registry(of: ImageReference(app.container.image)))
        var status = ImageStatus(app: name, reference: app.container.image, state: .ready)
        (status.digest, status.bytes) = (current?.container?.summary.digest, current?.container?.imageSize)
        status.volumes = Set((current?.container?.summary.volumes ?? []) + app.container.volumes).sorted()
        status.finishedRequest = state.finishedRequest
        status.startProblem = node.records.value(String.self, at: ImageState.startFailureKey(of: name)).map {
            TerminalText.escape($0)
        }
        if state.wanted == hashes.wanted, state.problemRelease == release?.short {
            status.problem = state.problem.map { TerminalText.escape($0) }
        }
        if let activity = node.records.value(ImageActivity.self, at: ImageActivity.key(of: name)),
            let member = node.members.first(where: { $0.state.isPresent && "\($0.session)" == activity.session })
        {
            (status.state, status.node, status.problem) = (activity.state, member.info.name, nil)
            (status.doneBytes, status.totalBytes) = (activity.doneBytes, activity.totalBytes)
        } else if current?.satisfies(app.container) == true {
            return status
        } else if (state.wanted, state.launch) != hashes || state.isRestored || release != nil && current == nil {
            (status.state, status.problem) = (.pulling, nil)
        } else if state.isWaiting {
            status.state = .waiting
        } else {
            let problem = status.problem.map { state.isTransient ? $0 + " Bramble tries again." : $0 }
            let result = release == nil ? "" : " The app runs its earlier release."
            status.state = .failed
            status.problem = (problem ?? rollbackProblem(of: app, reason: status.startProblem)) + result
        }
        return status
    }

    /// Says why the release with an app's image is no longer the current one.
    private func rollbackProblem(of app: Configuration.App, reason: String?) -> String {
        let release = "The release with \(app.container.image)"
        guard let reason else {
            return "\(release) was taken back or removed. If you didn't do that, `bramble logs` shows why. "
                + "To start it again, run `bramble app update \(app.name)`. Otherwise change the image in the settings, or delete the entry there."
        }
        return "\(release) didn't answer: \(reason). `bramble logs --app \(app.name)` has its output."
    }

    private func localProblem(of app: Configuration.App, _ node: NodeSnapshot) -> String? {
        let release = node.site.currentEdition(of: AppSite.host(of: app.name))?.release
        guard let summary = local.knownContents(of: release)?.container?.summary,
            let failure = local.problem(with: summary)?.description ?? ContainerTools.stateProblem
        else { return nil }
        let advice =
            summary.localImage == nil
            ? " If this stays and the image has one, run `bramble app update \(app.name)`." : ""
        return "The app \(app.name) can't start its release there. \(failure)\(advice)"
    }
}
