using System.Collections.ObjectModel;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>The input of one commit, compared with what its source has deployed before.</summary>
/// <param name="stack">The stack of the commit, with normalized image names, and without the services that the cluster builds.</param>
/// <param name="files">The hashes of its files.</param>
/// <param name="waits">Whether a missing image is an <see cref="ImageMissingException"/>.</param>
internal sealed class CommitInput(
    StateStore store,
    ImageDigestLookup images,
    StackSpec stack,
    SourceInput files,
    bool waits
)
{
    private ImageLookupResults? _found;

    /// <summary>Whether the commit has the files of the last one, and the registries confirm that no tag has a new image.</summary>
    public async Task<bool> IsSameAsAsync(SourceInput? last, CancellationToken ct)
    {
        if (last?.Hash != files.Hash)
            return false;

        // The source was allowed to use these registries when it deployed the same files.
        _found = await images.FindAsync(ListAlwaysPulled(), stack.Name, [], ct);
        return stack
            .Services.Where(IsAlwaysPulled)
            .All(spec =>
                _found.Digests.TryGetValue(spec.Container.Image, out var digest)
                && (digest == last.Digests.GetValueOrDefault(spec.Container.Image) || WasReleased(spec, digest))
            );
    }

    /// <summary>Returns the cause of its deploy, with the images that it needs.</summary>
    public DeployCause.Commit ToCause() =>
        new() { Images = _found, AwaitedImages = waits ? [.. ListAbsent(store.Current)] : null };

    /// <summary>Returns the input to store, with the images that are now older than their build contexts.</summary>
    /// <param name="digests">What the registries have answered.</param>
    public SourceInput ToRecord(
        ChangeContext context,
        SourceInput? last,
        GitCommit commit,
        IReadOnlyDictionary<string, string> digests
    ) =>
        files with
        {
            Digests = digests,
            Builds =
            [
                .. files.Builds.Select(build =>
                    last?.Builds.FirstOrDefault(other => other.Service == build.Service) is { } before
                        ? build with
                        {
                            Outdated = FindOutdated(context, before, build, commit, digests),
                        }
                        : build
                ),
            ],
        };

    private OutdatedImage? FindOutdated(
        ChangeContext context,
        SourceBuild before,
        SourceBuild build,
        GitCommit commit,
        IReadOnlyDictionary<string, string> digests
    )
    {
        var (state, image) = (
            context.Tx.State,
            stack.Services.First(spec => spec.Name == build.Service).Container.Image
        );
        if (state.FindService(stack.Name, build.Service) is not { } service)
            return null;
        if (SourceConditions.IsOutdated(state, stack.Name, before))
            return before.Outdated!.Context == build.Context ? null : before.Outdated;
        if (before.Context == build.Context)
            return before.Outdated;
        var running = SourceConditions.FindRunningDigest(state, service);
        var hasNewImage = service.Container.Image != image || (digests.GetValueOrDefault(image) ?? running) != running;
        return hasNewImage ? null : new OutdatedImage(image, running, before.Context, commit, context.Now);
    }

    // By a followed tag, or by 'stack redeploy'.
    private bool WasReleased(ServiceSpec spec, string digest) =>
        store
            .Current.GetRevisions(stack.Name)
            .TakeLast(1)
            .SelectMany(revision => revision.Services)
            .Any(other => other.Name == spec.Name && other.Container.ImageDigest == digest);

    private IEnumerable<string> ListAlwaysPulled() =>
        stack.Services.Where(IsAlwaysPulled).Select(spec => spec.Container.Image);

    // Nodes send each other the images that they have.
    private IEnumerable<string> ListAbsent(Snapshot state) =>
        stack
            .Services.Where(spec => spec.Container.PullPolicy is not (PullPolicy.Never or PullPolicy.Build))
            .SelectMany(spec => spec.Container.GetImages())
            .Except(state.GetServices(stack.Name).SelectMany(service => service.Container.GetImages()))
            .Where(image => state.Images.All(node => node.Find(image) is null));

    private static bool IsAlwaysPulled(ServiceSpec spec) =>
        ImageDigestPinner.NeedsLookup(spec, ImageTagResolutionMode.Changed, ReadOnlyDictionary<string, string>.Empty);
}
