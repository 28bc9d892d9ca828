using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Manager.Leadership;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Delivery.Sources;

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
        foreach (
            var stack in services
                .Where(_ => !cipher.IsLocked && !state.Settings.IsPausedCopy)
                .GroupBy(service => service.Stack)
        )
            await CheckAsync(state, stack, ct);

        return services.Count > 0 ? CheckInterval : null;
    }

    private async Task CheckAsync(Snapshot state, IGrouping<string, Service> stack, CancellationToken ct)
    {
        var now = Time.GetUtcNow();
        foreach (var added in stack.Where(service => state.FindByName<ImageCheck>(service.FullName) is null))
            await Store.UpdateAsync(tx => tx.Put(new ImageCheck(added.FullName, now)), ct);

        // Services that follow a tag in the same way move together, whatever their schedules.
        var due = stack
            .GroupBy(service => (service.Container.Image, service.FileSpec.ImageUpdate!.Deploys))
            .Where(followers => followers.Any(service => IsDue(state, service, now)))
            .SelectMany(followers => followers)
            .ToList();
        if (due.Count == 0 || SourcePoller.MustWait(Store.Current, stack.Key, now))
            return;
        var found = await images.FindAsync(
            due.Where(HasTag).Select(service => service.Container.Image),
            stack.Key,
            [],
            ct
        );
        await Store.UpdateAsync(
            tx => Apply(new ChangeContext(tx, Actor.Manager, Time.GetUtcNow(), ids), due, found),
            ct
        );
    }

    private static void Apply(ChangeContext context, List<Service> due, ImageLookupResults found)
    {
        List<(Service, ImageCheck)> outdated = [];
        foreach (var asked in due)
        {
            if (
                context.Tx.State.Find(asked.Id) is not { IsRemoved: false } service
                || service.Container.Image != asked.Container.Image
            )
                continue;
            var check = CreateCheck(context, service, found);
            context.Tx.Put(check);
            if (
                check.Digest is not null
                && check.Digest != check.Running
                && service.FileSpec.ImageUpdate is { Deploys: true }
            )
                outdated.Add((service, check));
        }

        if (outdated.Count > 0)
            ImageReleaser.Release(context, due[0].Stack, outdated);
    }

    private static ImageCheck CreateCheck(ChangeContext context, Service service, ImageLookupResults found)
    {
        var (state, image) = (context.Tx.State, service.Container.Image);
        var problem =
            !HasTag(service) ? $"{image} is pinned, built or never pulled, so it has no tag to follow."
            : found.Problems.TryGetValue(image, out var reason)
                ? $"Could not resolve image {image} to a digest in its registry. {reason}"
            : null;
        return state.FindByName<ImageCheck>(service.FullName)! with
        {
            CheckedAt = context.Now,
            Running = SourceConditions.FindRunningDigest(state, service),
            Digest = problem is null ? found.Digests.GetValueOrDefault(image) : null,
            Problem = problem,
            Obstacle = null,
        };
    }

    private static bool IsDue(Snapshot state, Service service, DateTimeOffset now) =>
        state.FindByName<ImageCheck>(service.FullName) is { } last
        && CronSchedule.TryParse(service.FileSpec.ImageUpdate!.Schedule, null)?.GetNextOccurrence(last.CheckedAt)
            <= now;

    private static bool HasTag(Service service) =>
        service.Container.BuiltImage is null
        && ImageDigestPinner.CanQueryRegistry(service.Spec, new Dictionary<string, string>());
}
