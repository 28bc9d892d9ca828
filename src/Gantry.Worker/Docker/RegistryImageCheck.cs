using Gantry.Model.Images;
using Gantry.Model.Services;
using Gantry.Model.Threading;
using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Asks registries whether they still have an image of this node. Many delete old images.</summary>
/// <param name="loginFor">As for <see cref="NodeImagePuller"/>.</param>
internal sealed class RegistryImageCheck(
    IEngine engine,
    Func<string, string?, CancellationToken, Task<EngineRegistryAuth?>> loginFor,
    TimeProvider time
)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <param name="images">All images of the node.</param>
    /// <returns>False if that is unknown.</returns>
    public async Task<bool> CanPullAsync(
        ImageSummary image,
        IReadOnlyList<ImageSummary> images,
        IReadOnlyList<ContainerSummary> containers,
        CancellationToken ct
    )
    {
        var digests = ImageGarbageCollectionPlan.WithoutPlaceholders(image.RepoDigests);
        if (digests.FirstOrDefault(name => !KeptImageName.Is(name)) is not { } digest)
            return false;

        var host = ImageReferenceParser.GetRegistryHost(digest);
        var fromHost = images.Where(other =>
            other.RepoDigests.Any(name => ImageReferenceParser.GetRegistryHost(name) == host)
        );

        // A node gets a login only for a registry that one of its tasks uses.
        var stacks = containers
            .Where(container => container.State == "running" && fromHost.Any(other => other.Id == container.ImageId))
            .Select(container => container.Labels.GetValueOrDefault(GantryObjectLabels.Stack))
            .Where(stack => stack is not null)
            .ToList();
        if (stacks.Count == 0)
            return await IsInRegistryAsync(digest, login: null, ct);

        HashSet<EngineRegistryAuth?> tried = [];
        foreach (var stack in stacks.Append(null).Distinct())
        {
            var login = await FindLoginAsync(host, stack, ct);
            if (tried.Add(login) && await IsInRegistryAsync(digest, login, ct))
                return true;
        }

        return false;
    }

    private async Task<EngineRegistryAuth?> FindLoginAsync(string host, string? stack, CancellationToken ct)
    {
        try
        {
            return await loginFor(host, stack, ct);
        }
        catch (WorkerConnectionException)
        {
            // No manager answers, or the task has just ended.
            return null;
        }
    }

    private async Task<bool> IsInRegistryAsync(string digest, EngineRegistryAuth? login, CancellationToken ct)
    {
        try
        {
            await TimeoutRunner.RunAsync(
                Timeout,
                time,
                token => engine.Images.InspectInRegistryAsync(digest, login, token),
                ct
            );
            return true;
        }
        catch (Exception ex) when (ex is EngineException or TimeoutException)
        {
            return false;
        }
    }
}
