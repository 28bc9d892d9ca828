using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Dangers;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>Turns the new images of a stack into one release, with the files and values that it has. Pure.</summary>
internal static class ImageReleaser
{
    /// <summary>Begins the release, or records at the checks why it does not.</summary>
    /// <param name="outdated">The services that do not run the digest of their tag.</param>
    public static void Release(ChangeContext context, string name, List<(Service Service, ImageCheck Check)> outdated)
    {
        var (tx, stack) = (context.Tx, context.Tx.State.FindStack(name)!);
        var revision = tx.State.FindStackRevision(name, stack.Revision)!;
        var obstacle = FindObstacle(tx.State, stack, context.Now);
        var released = obstacle is null ? SelectUntried(revision, outdated) : [];
        foreach (var (_, check) in outdated)
            tx.Put(check with { Obstacle = obstacle ?? "It was deployed before, and rolled back." });
        if (released.Count == 0)
            return;

        var number = stack.Revision + 1;
        foreach (var (_, check) in released)
            tx.Put(check with { Tried = check.Digest, TriedRevision = number });
        var (running, files) = (DeclaredStack.Read(tx.State, name), tx.State.FindRunningRevision(name)!);
        var pinned = KeptServices.Add(
            tx.State,
            new StackSpec(name, [], files.Networks, files.Volumes),
            [.. running.Services.Select(service => Pin(service.FileSpec, released))]
        );
        var images = released.GroupBy(
            entry => entry.Service.Container.Image,
            entry => entry.Service.Name,
            (image, services) => $"{image} for {string.Join(", ", services)}"
        );
        var next = files with
        {
            Number = number,
            Services = pinned.Services,
            Networks = pinned.Networks,
            Volumes = pinned.Volumes,
            CreatedAt = context.Now,
            CreatedBy = context.Actor.Name,
            RollbackTo = null,
            ChangedVariables = null,
        };
        context.BeginRelease(
            stack,
            StackAmendment.Mark(next, files, running),
            $"New image {string.Join("; ", images)}"
        );
    }

    // Of images that have failed together, any may be the cause, and the others may not work without it.
    private static List<(Service Service, ImageCheck Check)> SelectUntried(
        StackRevision revision,
        List<(Service Service, ImageCheck Check)> outdated
    )
    {
        var untried = outdated.Select(entry => entry.Check).Where(check => check.Digest != check.Tried).ToList();
        return outdated.FindAll(entry =>
            untried.Contains(entry.Check)
                ? !revision.Services.Any(spec =>
                    spec.Name == entry.Service.Name && spec.Container.ImageDigest == entry.Check.Digest
                )
                : entry.Check.TriedRevision is { } tried && untried.Exists(other => other.TriedRevision == tried)
        );
    }

    private static ServiceSpec Pin(ServiceSpec spec, List<(Service Service, ImageCheck Check)> released) =>
        released.Find(entry => IsUpdatedWith(spec, entry.Service)).Check is { } check
            ? spec with
            {
                ImageByName = false,
                Container = spec.Container with { ImageDigest = check.Digest },
            }
            : spec;

    // A job with the same image that must complete first is the service's migration.
    private static bool IsUpdatedWith(ServiceSpec spec, Service follower) =>
        spec.Container.Image == follower.Container.Image
        && (
            spec.Name == follower.Name
            || follower.FileSpec.DependsOn.Any(job =>
                job.Service == spec.Name && job.Condition == DependencyCondition.CompletedSuccessfully
            )
        );

    private static string? FindObstacle(Snapshot state, Stack stack, DateTimeOffset now)
    {
        if (SourcePoller.MustWait(state, stack.Name, now))
            return "Another deployment was running.";
        var isChosenByHand =
            SourceStateReader.FindLastRelease(state, stack.Name) is { Kind: DeploymentTrigger.Rollback }
            || state
                .GetServices(stack.Name)
                .Any(service => service is { Overrides.Image: not null, FileSpec.ImageUpdate: not null });
        return isChosenByHand ? "A deploy would undo changes that were made by hand." : null;
    }
}
