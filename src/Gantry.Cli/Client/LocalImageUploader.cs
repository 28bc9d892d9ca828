using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Images;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Wire.Images;

namespace Gantry.Cli.Client;

/// <summary>Finds the images of a deploy that only the local Docker Engine has, and sends them to the cluster.</summary>
internal sealed class LocalImageUploader(ApiClient api, Printer printer, bool isQuiet)
{
    private readonly LocalDocker _docker = new(printer.Environment);
    private readonly Dictionary<string, (string Image, long Bytes)> _unsent = [];

    /// <summary>
    /// Adds to a plan which nodes need an image that only this machine's docker has: the server does not know its size.
    /// </summary>
    public StackChangePlan WithUnsent(StackChangePlan plan) =>
        plan with
        {
            Services =
            [
                .. plan.Services.Select(s =>
                    s.MissingImage is null
                    && _unsent.TryGetValue(s.Service, out var unsent)
                    && GetNodes(s) is { Count: > 0 } nodes
                        ? s with
                        {
                            MissingImage = new ImageMissingOnNodes(unsent.Image, unsent.Bytes, nodes),
                        }
                        : s
                ),
            ],
        };

    /// <summary>
    /// Sends the images of a deploy that only this machine's docker has, and adds their ids to its bundle.
    /// </summary>
    /// <param name="services">The services whose image may be in the local Docker Engine.</param>
    /// <param name="isDryRun">If true, no image is sent.</param>
    /// <param name="nodeArchitectures">Empty if they are unknown.</param>
    public async Task<Bundle> AddToAsync(
        Bundle bundle,
        string stack,
        IReadOnlyList<ServiceSpec> services,
        IReadOnlyList<string> nodeArchitectures,
        bool isDryRun,
        CancellationToken ct
    )
    {
        var images = services.GroupBy(s => bundle.BuiltImages.GetValueOrDefault(s.Name) ?? s.Container.Image).ToList();
        var found = await _docker.FindAsync([.. images.Select(i => i.Key)], ct);
        if (found.Count == 0)
            return bundle;
        var listed = (await api.CallAsync(ImageApi.List, ct)).Items;
        var onNodes = GetImagesOnNodes(listed);
        var ids = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var users in images)
        {
            var isBuilt = bundle.BuiltImages.ContainsKey(users.First().Name);
            if (found.FirstOrDefault(i => i.Is(users.Key)) is not { } image)
                continue;
            if (!isBuilt && (!await IsLocalAsync(image, users.Key, listed, ct) || IsOutdated(image, users.Key, listed)))
                continue;
            image = await _docker.SelectPlatformAsync(image, nodeArchitectures, ct);
            var id = image.ComputeContentId();
            if (!onNodes.Contains(id))
                id = await SendAsync(image, stack, users, isDryRun, ct);
            foreach (var service in users)
                ids[service.Name] = id;
        }

        return bundle with
        {
            BuiltImages = bundle.BuiltImages.ToDictionary(b => b.Key, b => ids.GetValueOrDefault(b.Key, b.Value)),
            LocalImages = ids.Where(i => !bundle.BuiltImages.ContainsKey(i.Key)).ToDictionary(),
        };
    }

    /// <returns>The ID by which the cluster knows the image.</returns>
    private async Task<string> SendAsync(
        LocalImageDetails image,
        string stack,
        IEnumerable<ServiceSpec> users,
        bool isDryRun,
        CancellationToken ct
    )
    {
        if (isDryRun)
        {
            foreach (var service in users)
                _unsent[service.Name] = (service.Container.Image, image.Size);
            return image.ComputeContentId();
        }

        var first = users.First();
        var target = new ImagePushTarget(first.Container.Image) { Owner = new ImageOwner(stack, first.Name) };
        return (await new ImagePusher(api, printer, isQuiet).PushAsync(image, target, ct)).Id;
    }

    private static HashSet<string> GetImagesOnNodes(IEnumerable<ImageItem> images) =>
        [
            .. images
                .Where(i => i.Nodes.Count > 0)
                .Select(i => i.Identity)
                .OfType<string>()
                .Select(i => ImageReferenceParser.GetDigest(i) ?? i),
        ];

    private static List<string> GetNodes(PlannedServiceChange service) =>
        [.. service.Tasks.Select(t => t.Node).OfType<string>().Distinct().Order(StringComparer.Ordinal)];

    /// <summary>Whether no registry has the image.</summary>
    /// <param name="listed">The images of the cluster.</param>
    private async Task<bool> IsLocalAsync(
        LocalImageDetails image,
        string name,
        IReadOnlyList<ImageItem> listed,
        CancellationToken ct
    )
    {
        var digests = (image.RepoDigests ?? []).Where(digest => !KeptImageName.Is(digest)).ToList();
        if (RegistryEvidence.Exists(image.Id, digests, image.Identity, manifests: null))
            return false;
        if (digests is [] || image.Identity is not null)
            return true;

        // containerd's image store lists a digest for every name. The cluster may have met the image, or its name.
        if (GetImagesOnNodes(listed.Where(item => !item.IsLocal && !item.IsInRegistry)).Contains(image.Id))
            return false;
        var content = image.ComputeContentId();
        if (listed.Any(item => item.Identity == content || RunsLocalImage(item, name)) || await ReportsOriginsAsync(ct))
            return true;

        // An engine before 29.2 does not know where an image came from.
        var exact = ImageReferenceParser.WithDigest(name, image.Id);
        return (await api.CallAsync(ImageApi.GetDigest.WithQuery("name", exact), ct)).Digest is null;
    }

    private bool IsOutdated(LocalImageDetails image, string name, IReadOnlyList<ImageItem> listed)
    {
        var newest = listed
            .Where(item => ImageReferenceParser.AreSame(item.Reference, name))
            .MaxBy(item => item.BuiltAt);
        if (!image.WasTaggedBefore(newest?.BuiltAt) || newest!.Identity == image.ComputeContentId())
            return false;
        printer.WriteNote(
            $"Image {name} was built on a node after you built yours, so yours is not used. To deploy yours, build it again."
        );
        return true;
    }

    private static bool RunsLocalImage(ImageItem item, string name) =>
        item.IsLocal && item.UsedBy.Count > 0 && ImageReferenceParser.AreSame(item.Reference, name);

    private async Task<bool> ReportsOriginsAsync(CancellationToken ct) =>
        Version.TryParse(
            await _docker.ReadAsync(["version", "--format", "{{.Client.APIVersion}}"], ct),
            out var negotiated
        )
        && negotiated >= Version.Parse(RegistryEvidence.IdentityApiVersion);

    /// <summary>Whether the client's docker may have the image that the file refers to.</summary>
    public static bool MayBeLocal(ServiceSpec service) =>
        !ImageReferenceParser.HasDigest(service.Container.Image)
        && !ImageReferenceParser.IsId(service.Container.Image)
        && service.Container.PullPolicy != PullPolicy.Always
        && service.Build is not { IsOnlySource: true };
}
