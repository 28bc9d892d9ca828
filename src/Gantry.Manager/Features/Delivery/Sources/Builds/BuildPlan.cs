using Gantry.Compose.Projects;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Model.Ids;
using Gantry.Model.Images;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Schedule.Filters;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Sources.Builds;

/// <summary>The images that the cluster builds for a commit, and which of them its registry has.</summary>
/// <param name="ByService">Also has the services that run the image of another.</param>
internal sealed record BuildPlan(IReadOnlyDictionary<string, PlannedImage> ByService)
{
    private const int MaxImages = 50;

    /// <summary>Half of a SHA-256, in hexadecimal digits.</summary>
    private const int HashLength = 32;

    public static readonly BuildPlan None = new(new Dictionary<string, PlannedImage>());

    public IEnumerable<PlannedImage> Images => ByService.Values.DistinctBy(image => image.Hash);

    public IEnumerable<PlannedImage> Missing => Images.Where(image => image.Manifest is null);

    /// <param name="folder">The project folder.</param>
    /// <exception cref="ChangeRefusedException">A <c>build</c> section is refused.</exception>
    public static BuildPlan Create(
        Snapshot state,
        StackSpec stack,
        string folder,
        CommitCheckout checkout,
        CancellationToken ct
    )
    {
        var root = checkout.Root;
        var built = stack
            .Services.Where(service =>
                IsBuilt(service) || NamesParentImage(state, stack.Name, service, checkout.Commit.Id)
            )
            .ToList();
        var ordered = BuildOrder.List(stack.Services, built.Select(service => service.Name));
        ThrowIfRefused(stack.Name, ordered, new BuildSectionChecks(folder, root));

        var (hasher, hashes) = (new BuildInputHasher(folder, root), new Dictionary<string, string>());
        foreach (var service in ordered)
        {
            var bases = BuildOrder.ListBases(service).Select(name => hashes.GetValueOrDefault(name));
            var files = hasher.Compute(service.Build!, skipped: new HashSet<string>(), ct);
            hashes[service.Name] = StableHash.ComputeSha256Hex(
                string.Join(' ', [files, service.Placement.Platform, .. bases])
            )[..HashLength];
        }

        var manifests = state.GetManifests(ClusterBuild.GetRepository(stack.Name)).ToList();
        Dictionary<string, PlannedImage> images = [];
        foreach (var service in stack.Services.OrderBy(PreDeployJob.Matches))
        {
            var owner = built.Contains(service)
                ? service
                : built.Find(other => ImageReferenceParser.AreSame(other.Container.Image, service.Container.Image));
            if (owner is not null)
                images[service.Name] = PlannedImage.Find(owner, hashes[owner.Name], manifests);
        }

        return new BuildPlan(images);
    }

    /// <summary>Returns the plan with the images that the registry has now.</summary>
    public BuildPlan Refresh(Snapshot state, string stack)
    {
        var manifests = state.GetManifests(ClusterBuild.GetRepository(stack)).ToList();
        return new(
            ByService.ToDictionary(
                pair => pair.Key,
                pair => PlannedImage.Find(pair.Value.Service, pair.Value.Hash, manifests)
            )
        );
    }

    /// <summary>Returns the plan that builds every image again.</summary>
    public BuildPlan ToRebuild() =>
        new(ByService.ToDictionary(pair => pair.Key, pair => pair.Value with { Manifest = null }));

    /// <summary>Returns the IDs by service. A missing image has a made-up one, for a dry run.</summary>
    public Dictionary<string, string> GetImageIds() =>
        ByService.ToDictionary(
            pair => pair.Key,
            pair => pair.Value.Manifest?.Config!.Digest ?? $"sha256:{pair.Value.Hash}{pair.Value.Hash}"
        );

    /// <param name="architecture">That of the missing images.</param>
    public List<string> ListTags(string architecture = "") =>
        [
            .. Images.Select(image =>
                image.Manifest is null ? ClusterBuild.FormatTag(image.Hash, architecture) : image.Tag!
            ),
        ];

    /// <summary>Whether an image has been removed from the registry since the plan was made.</summary>
    public bool HasLostImage(Snapshot state) =>
        Images.Any(image =>
            image.Manifest is { } manifest && state.FindManifest(manifest.Repository, image.Tag!) is null
        );

    public string FormatMissing() => string.Join(", ", Missing.Select(image => image.Service.Name));

    /// <summary>Chooses the architecture of a builder that suits all missing images, preferably that of most nodes.</summary>
    /// <exception cref="ChangeRefusedException">There is no such builder.</exception>
    public string ChooseArchitecture(Snapshot state, string stack)
    {
        var builders = BuildQueue.ListBuilders(state).ToList();
        var names = FormatMissing();
        if (builders is [])
            throw new ChangeRefusedException(RefuseWithoutBuilder(state, stack, names));

        return builders
            .Where(node => Missing.All(image => image.CanBuildOn(node)))
            .Select(BuildQueue.GetArchitecture)
            .MaxBy(architecture => state.Nodes.Count(node => BuildQueue.GetArchitecture(node) == architecture))
            ?? throw new ChangeRefusedException(
                $"No builder has a platform that suits {names}, and the cluster does not emulate one. Label such a node with {ClusterBuild.NodeLabel}=true, or build the images in CI."
            );
    }

    private static bool IsBuilt(ServiceSpec service) =>
        service is { Build.IsOnlySource: true } or { Build: not null, Container.PullPolicy: PullPolicy.Build };

    // The tag that production runs, such as latest, does not have the code of a branch. One that names the commit has.
    private static bool NamesParentImage(Snapshot state, string stack, ServiceSpec service, string commit) =>
        service.Build is not null
        && state.FindStack(stack)?.Preview is { } preview
        && !service.Container.Image.Contains(commit, StringComparison.Ordinal)
        && state
            .GetServices(preview.Parent)
            .Any(other => ImageReferenceParser.AreSame(other.FileSpec.Container.Image, service.Container.Image));

    private static void ThrowIfRefused(string stack, List<ServiceSpec> services, BuildSectionChecks checks)
    {
        var problems = services
            .Where(service => !PreDeployJob.Matches(service))
            .SelectMany(checks.FindProblems)
            .ToList();
        if (services.Count > MaxImages)
            problems.Add($"The stack has more than {MaxImages} services to build. Split it.");
        if (services.Count > 0 && !ClusterRegistry.IsRepository(ClusterBuild.GetRepository(stack)))
            problems.Add(
                $"The images of stack {stack} cannot be named after it. Choose a name that has a letter or a digit on both sides of each '_' and '-'."
            );
        if (problems.Count > 0)
            throw new ChangeRefusedException(StackChangeOutcome.Rejected.FromProblems(problems));
    }

    private static StackChangeOutcome.NoBuilder RefuseWithoutBuilder(Snapshot state, string stack, string services)
    {
        var node = state.Nodes.ToList() is [var only] ? only.Name : null;
        var retry = state.FindByName<GitSource>(stack) is null
            ? ""
            : $", and then run '{NextSteps.SyncSource(stack).Command}'";
        var reason =
            $"The image of {services} must be built, and no node may build. "
            + "Build and push it in CI, and name it under 'image' with the tag ${GANTRY_COMMIT}. "
            + $"Or let a node build{retry}. {ClusterBuild.Consent}";
        return new(reason) { NextStep = NextSteps.AllowBuilds(node) };
    }
}

/// <summary>One image of a <see cref="BuildPlan"/>.</summary>
/// <param name="Service">The first service whose <c>build</c> section describes it.</param>
/// <param name="Hash">Of everything that it is built from.</param>
/// <param name="Manifest">Null if it must be built.</param>
internal sealed record PlannedImage(ServiceSpec Service, string Hash, RegistryManifest? Manifest)
{
    public string? Tag => Manifest?.Tags.FirstOrDefault(tag => tag.StartsWith(Hash, StringComparison.Ordinal));

    /// <param name="manifests">The built images of the stack.</param>
    public static PlannedImage Find(ServiceSpec service, string hash, IEnumerable<RegistryManifest> manifests) =>
        manifests
            .Select(manifest => new PlannedImage(service, hash, manifest))
            .FirstOrDefault(image => image is { Tag: not null, Manifest.Config: not null })
        ?? new(service, hash, Manifest: null);

    public bool CanBuildOn(Node node) =>
        PlatformFilter.Accepts(Service.Placement.Platform, node)
        && Service.Build!.Platforms.DefaultIfEmpty().Any(platform => PlatformFilter.Accepts(platform, node));
}
