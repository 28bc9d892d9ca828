using Gantry.Model.Images;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Wire;
using Gantry.Worker.Docker.Wire;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Docker;

/// <summary>The images of this node: one pull per image at a time, however many tasks wait for it.</summary>
/// <param name="loginFor">
/// Returns the login for a registry host and a stack, or that of the cluster for a null stack. It is never stored.
/// </param>
internal sealed partial class NodeImagePuller(
    IEngine engine,
    Func<string, string?, CancellationToken, Task<EngineRegistryAuth?>> loginFor,
    ImageTransferClient transfers,
    PulledImages pulled,
    TimeProvider time,
    ILogger<NodeImagePuller> log
)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<(string Image, PullPolicy Policy), SharedImagePull> _pulls = [];

    public ImageTransferClient Transfers => transfers;

    public NodeImageCatalog Catalog => transfers.Catalog;

    /// <summary>
    /// Returns the image on this node. If it is missing, it is pulled, or sent by a node that has it.
    /// </summary>
    /// <param name="container">The container spec, which provides the pull policy and the image name.</param>
    /// <param name="progress">Called from time to time with the pull's progress, for display.</param>
    /// <param name="content">An image of the same name and with this content is as good as the one with the id.</param>
    /// <param name="owner">The registry login of its stack is tried before that of the cluster.</param>
    /// <exception cref="EngineException">The image is not on this node and cannot be pulled.</exception>
    /// <exception cref="WorkerConnectionException">The manager or a node with the image cannot send it now; try again.</exception>
    public async Task<ImageDetails> EnsureAsync(
        string image,
        ContainerSpec container,
        Action<string> progress,
        CancellationToken ct,
        string? content = null,
        ImageOwner? owner = null
    )
    {
        // An ID or a digest always means the same image: there is nothing newer to pull. source: docker/compose
        // pkg/compose/pull.go, mustPull
        var isExact = IsExact(image);
        var present =
            (container.PullPolicy == PullPolicy.Always && !isExact) || IsClusterTag(image)
                ? null
                : await Catalog.FindAsync(image, owner, ct) ?? await FindSameContentAsync(container.Image, content, ct);
        if (present is null || (container.PullAfter is { } age && !isExact && IsOutdated(present, age)))
        {
            await GetSharedAsync(new ImagePullRequest(image, container, content, owner), present is null, progress, ct);
            present = await Catalog.FindAsync(image, owner, ct) ?? await engine.Images.InspectAsync(image, ct);
        }

        if (owner?.Service is not null)
            await KeepIfLocalAsync(present, image, owner, ct);
        return present;
    }

    /// <summary>Gets the container's auxiliary images, by its pull policy.</summary>
    /// <exception cref="EngineException">An image is not on this node and cannot be pulled.</exception>
    public async Task EnsureAuxiliaryAsync(
        ContainerSpec container,
        string stack,
        Action<string> progress,
        CancellationToken ct
    )
    {
        var policy = container.PullPolicy == PullPolicy.Build ? PullPolicy.Missing : container.PullPolicy;
        foreach (var image in container.GetAuxiliaryImages())
            await EnsureAsync(
                image,
                new ContainerSpec(image) { PullPolicy = policy, PullAfter = container.PullAfter },
                progress,
                ct,
                owner: new ImageOwner(stack)
            );
    }

    // A newer build takes the name, and a rollback needs this one.
    private async Task KeepIfLocalAsync(ImageDetails present, string image, ImageOwner owner, CancellationToken ct)
    {
        if (Catalog.Describe(present) is { Digests: [] } local)
            await Catalog.KeepAsync(
                present,
                KeptImageName.Format(owner, ImageReferenceParser.GetIdOrDigest(image) ?? local.Identity),
                ct
            );
    }

    // Only the manager knows what such a tag stands for. Asking costs little if the image is here.
    private static bool IsClusterTag(string image) =>
        ClusterRegistry.Contains(image) && !ImageReferenceParser.HasDigest(image);

    private async Task<ImageDetails?> FindSameContentAsync(string name, string? content, CancellationToken ct) =>
        content is not null
        && await engine.Images.FindAsync(name, ct) is { } named
        && named.ComputeContentId() == content
            ? named
            : null;

    private static bool IsExact(string image) => ImageReferenceParser.GetIdOrDigest(image) is not null;

    private bool IsOutdated(ImageDetails present, TimeSpan age)
    {
        var (tagged, pulledAt) = (present.Metadata?.LastTagTime, pulled.Find(present.Id)?.PulledAt);
        var since = tagged > pulledAt || pulledAt is null ? tagged : pulledAt;
        return !(time.GetUtcNow() - since <= age);
    }

    private async Task GetSharedAsync(
        ImagePullRequest request,
        bool isMissing,
        Action<string> progress,
        CancellationToken ct
    )
    {
        SharedImagePull pull;
        var key = (request.Image, request.Container.PullPolicy);
        lock (_lock)
        {
            if (!_pulls.TryGetValue(key, out var running) || running.IsAbandoned)
                _pulls[key] = running = new SharedImagePull(
                    (report, token) => GetAsync(request, isMissing, report, token)
                );
            pull = running;
            pull.Join(progress);
        }

        try
        {
            await pull.Done.WaitAsync(ct);
        }
        finally
        {
            lock (_lock)
            {
                pull.Unsubscribe(progress);
                if ((pull.Done.IsCompleted || pull.IsAbandoned) && _pulls.GetValueOrDefault(key) == pull)
                {
                    _pulls.Remove(key);
                    pull.Dispose();
                }
            }
        }
    }

    private async Task GetAsync(ImagePullRequest request, bool isMissing, Action<string> progress, CancellationToken ct)
    {
        var (image, container, _, _) = request;
        if (
            ImageReferenceParser.IsId(image)
            || ClusterRegistry.Contains(image)
            || container.PullPolicy is PullPolicy.Never or PullPolicy.Build
        )
        {
            if (await transfers.FetchAsync(request, isOnlyIfLocal: false, progress, ct) is { } problem)
                throw CreateMissingImageError(image, container, problem);
        }
        else if (!isMissing || (container.PullPolicy == PullPolicy.Always && !IsExact(image)))
        {
            await PullAsync(request, progress, ct);
        }
        else if (await transfers.FetchAsync(request, isOnlyIfLocal: true, progress, ct) is not null)
        {
            // Pull only now that no node has a local image of this name. Otherwise, anyone who registers the name in a
            // public registry could replace the local image.
            await PullOrFetchAsync(request, progress, ct);
        }
    }

    private static EngineException CreateMissingImageError(string image, ContainerSpec container, string problem)
    {
        if (ClusterRegistry.Contains(image))
            return EngineException.CreateRefused(
                null,
                new EngineCallDescription("use the image", container.Image),
                $"the cluster's registry cannot send it: {problem}"
            );
        var fix = ImageReferenceParser.IsId(image)
            ? "Send it again with 'gantry image push', or push it to a registry and use its registry name in the compose file"
            : $"The pull_policy is '{(container.PullPolicy is PullPolicy.Never ? "never" : "build")}', so the image is not pulled from a registry";
        return EngineException.CreateRefused(
            null,
            new EngineCallDescription("use the image", container.Image),
            $"it is not on this node, and {problem}. {fix}"
        );
    }

    private async Task PullOrFetchAsync(ImagePullRequest request, Action<string> progress, CancellationToken ct)
    {
        try
        {
            await PullAsync(request, progress, ct);
        }
        catch (EngineException ex) when (ex.Failure is EngineFailureReason.Refused or EngineFailureReason.PullStalled)
        {
            if (await transfers.FetchAsync(request, isOnlyIfLocal: false, progress, ct) is not null)
                throw;
        }
    }

    private async Task PullAsync(ImagePullRequest request, Action<string> progress, CancellationToken ct)
    {
        var host = ImageReferenceParser.GetRegistryHost(request.Image);
        var own = request.Stack is null ? null : await loginFor(host, request.Stack, ct);
        var shared = await loginFor(host, null, ct);

        // A login may have expired, and some registries then refuse even their public images.
        EngineException? refusal = null;
        foreach (var login in new[] { own, shared }.Where(login => login is not null).Distinct().Append(null))
        {
            try
            {
                await PullAsync(request.Image, login, progress, ct);
                return;
            }
            catch (EngineException ex) when (ex.Failure == EngineFailureReason.Refused && !ex.IsCausedByNode)
            {
                // Without a login, a private image is only "denied", whatever is wrong.
                if (login is not null || refusal is null)
                    refusal = ex;
            }
        }

        throw refusal!;
    }

    private async Task PullAsync(string image, EngineRegistryAuth? login, Action<string> progress, CancellationToken ct)
    {
        var layers = new PullProgressSummary(image);
        progress(layers.InitialText);
        LogPulling(image);
        var before = await engine.Images.ListAsync(EngineObjectFilter.None, ct);
        try
        {
            await foreach (var line in engine.Images.PullAsync(image, platform: null, login, ct))
            {
                if (layers.Add(line) is { } text)
                    progress(text);
            }
        }
        catch (EngineException ex) when (ex.Failure == EngineFailureReason.DeadlinePassed)
        {
            throw EngineException.CreatePullStalled(image, ImageReferenceParser.GetRegistryHost(image), ex);
        }

        Catalog.RecordArrival(await engine.Images.InspectAsync(image, ct), ImageOrigin.Pulled, before);
        LogPulled(image);
    }

    [LoggerMessage(LogLevel.Information, "Pulling {Image}")]
    private partial void LogPulling(string image);

    [LoggerMessage(LogLevel.Information, "Pulled {Image}")]
    private partial void LogPulled(string image);
}

/// <summary>An image that a task needs on this node.</summary>
/// <param name="Image">The image reference or ID.</param>
/// <param name="Container">The container spec, which provides the pull policy and the image name.</param>
/// <param name="Content">See <see cref="NodeImage.ContentId"/>; null while unknown.</param>
internal sealed record ImagePullRequest(string Image, ContainerSpec Container, string? Content, ImageOwner? Owner)
{
    public string? Stack => Owner?.Stack;
}
