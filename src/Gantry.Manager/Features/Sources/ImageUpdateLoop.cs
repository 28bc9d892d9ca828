using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Images;
using Gantry.Manager.Features.Stacks;
using Gantry.Manager.Leadership;
using Gantry.Manager.Orchestration.Planning.Conditions;
using Gantry.Manager.State;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Sources;

/// <summary>Asks the registries about the services with <c>x-gantry.image_update</c>, and deploys the new images.</summary>
internal sealed class ImageUpdateLoop(
    StateStore store,
    DataKeyCipher cipher,
    ImageDigestLookup images,
    IdGenerator ids,
    TimeProvider time,
    ILogger<ImageUpdateLoop> log
) : SnapshotLoop(store, time, log)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(30);

    protected override TimeSpan MinInterval => TimeSpan.FromSeconds(2);

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        var services = state
            .Services.Where(s => s is { IsRemoved: false, OneOffOf: null, FileSpec.ImageUpdate: not null })
            .ToList();
        foreach (
            var unused in state.GetAll<ImageCheck>().ExceptBy(services.Select(s => s.FullName), check => check.Service)
        )
            await Store.UpdateAsync(tx => tx.Remove(unused), ct);
        foreach (var service in services.Where(_ => !cipher.IsLocked && !state.Settings.IsPausedCopy))
        {
            var now = Time.GetUtcNow();
            if (state.FindByName<ImageCheck>(service.FullName) is not { } last)
                await Store.UpdateAsync(tx => tx.Put(new ImageCheck(service.FullName, now)), ct);
            else if (
                CronSchedule.TryParse(service.FileSpec.ImageUpdate!.Schedule, null)?.GetNextOccurrence(last.CheckedAt)
                    <= now
                && !SourcePoller.MustWait(Store.Current, service.Stack, now)
            )
                await CheckAsync(service, last, ct);
        }

        return services.Count > 0 ? CheckInterval : null;
    }

    private async Task CheckAsync(Service service, ImageCheck last, CancellationToken ct)
    {
        var image = service.Container.Image;
        var found =
            service.Container.BuiltImage is null
            && ImageDigestPinner.CanQueryRegistry(service.Spec, new Dictionary<string, string>())
                ? await images.FindAsync([image], service.Stack, [], ct)
                : new ResolvedImages(
                    new Dictionary<string, string>(),
                    [$"{image} is pinned, built or never pulled, so it has no tag to follow."]
                );
        await Store.UpdateAsync(
            tx =>
            {
                if (tx.State.Find(service.Id) is not { } current || current.Container.Image != image)
                    return;
                var context = new ChangeContext(tx, Actor.Manager, Time.GetUtcNow(), ids);
                var check = new ImageCheck(
                    service.FullName,
                    context.Now,
                    SourceConditions.FindRunningDigest(tx.State, current),
                    found.Digests.GetValueOrDefault(image)
                )
                {
                    Tried = last.Tried,
                    Problem = found.Warnings is [var problem, ..] ? problem : null,
                };
                var isNew = check.Digest is not null && check.Digest != check.Running;
                tx.Put(
                    isNew && current.FileSpec.ImageUpdate is { Deploys: true }
                        ? TryDeploy(context, current, check)
                        : check
                );
            },
            ct
        );
    }

    // A revision of the stack, unlike an update of the service, runs its migration and outlasts the next deploy.
    private static ImageCheck TryDeploy(ChangeContext context, Service service, ImageCheck check)
    {
        var (tx, stack) = (context.Tx, context.Tx.State.FindStack(service.Stack)!);
        if (FindObstacle(tx.State, stack, service, check, context.Now) is { } obstacle)
            return check with { Obstacle = obstacle };

        var (revision, to) = (tx.State.FindStackRevision(stack.Name, stack.Revision)!, stack.Revision + 1);
        tx.Put(
            revision with
            {
                Number = to,
                Services = [.. revision.Services.Select(Pin)],
                CreatedAt = context.Now,
                CreatedBy = context.Actor.Name,
                RollbackTo = null,
            }
        );
        tx.Put(stack with { Revision = to, UpdatedAt = context.Now, UpdatedBy = context.Actor.Name });
        if (tx.State.FindByName<GitSource>(stack.Name) is { } source && source.Revision == stack.Revision)
            tx.Put(source with { Revision = to });
        var message = $"New image {service.Container.Image} for {service.Name}";
        tx.Put(
            context.Begin(DeploymentTrigger.Deploy, stack.Name, null, stack.Revision, to) with
            {
                Message = message,
            }
        );
        context.RecordEvent(
            EventType.StackDeployed,
            $"{context.Actor} deployed revision {to} of stack {stack.Name}: {message}",
            stack.Name
        );
        return check with { Tried = check.Digest };

        ServiceSpec Pin(ServiceSpec spec) =>
            (spec.Name == service.Name || spec.Name == PreDeployJob.GetName(service.Name))
            && spec.Container.Image == service.Container.Image
                ? spec with
                {
                    ImageByName = false,
                    Container = spec.Container with { ImageDigest = check.Digest },
                }
                : spec;
    }

    // A new revision would undo what was changed by hand, and repeat the other changes of a release that has failed.
    private static string? FindObstacle(
        Snapshot state,
        Stack stack,
        Service service,
        ImageCheck check,
        DateTimeOffset now
    )
    {
        var isOwnFailure =
            state.GetDeployments(stack.Name).LastOrDefault(d => d.ToRevision == stack.Revision)?.CreatedBy
                == Actor.Manager.Name
            && state
                .FindStackRevision(stack.Name, stack.Revision)
                ?.Services.Any(spec => spec.Name == service.Name && spec.Container.ImageDigest == check.Tried) == true;
        return check.Digest == check.Tried ? "It was deployed before, and rolled back."
            : SourcePoller.MustWait(state, stack.Name, now) ? "Another deployment was running."
            : state.GetServices(stack.Name).Any(other => !other.Overrides.IsEmpty)
                ? "A deploy would undo changes that were made by hand."
            : !isOwnFailure && state.GetServices(stack.Name).Any(other => other.IsHalted || other.Rollback is not null)
                ? "The last release of the stack was rolled back."
            : null;
    }
}
