using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Dangers;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Gives the services of a stack the images that another stack runs. Pure. See decision 0100.</summary>
/// <param name="Images">By service: its spec with that image.</param>
internal sealed record ImagePromotion(
    IReadOnlyDictionary<string, ServiceSpec> Images,
    IReadOnlyList<SuspectedDanger> Dangers,
    WarningGroup Note
)
{
    public static DeployStepResult<ImagePromotion> Find(Snapshot state, StackSpec stack, string from, Caller caller)
    {
        // A stack that the caller may not see is one that does not exist.
        if (!(caller.WithAllRoles ?? caller).CanSee(from) || state.FindStack(from) is not { IsRemoved: false } other)
            return new StackChangeOutcome.NotFound(
                $"There is no stack '{from}' in which you have a role, so its images cannot be used."
            );
        if (
            other.AppliedRevision != other.Revision
            || state.GetServices(from).Any(service => service.IsHalted || IsUpdating(state, service))
        )
            return new StackChangeOutcome.Rejected(
                $"The release of stack '{from}' is running or was halted, so it has two versions. "
            )
            {
                NextStep = NextSteps.ShowStatus(from),
            };

        var (images, dangers, missing) = (
            new Dictionary<string, ServiceSpec>(),
            new List<SuspectedDanger>(),
            new List<ServiceSpec>()
        );
        foreach (var spec in stack.Services)
        {
            if (
                FindTwin(state, from, spec) is not { } twin
                || state.FindRevision(twin.Id, twin.Revision) is not { ImageIdentity: not null } running
            )
            {
                missing.Add(spec);
                continue;
            }

            images[spec.Name] = Select(state, stack.Name, spec, twin, running);
            dangers.AddRange(CompareBuilds(stack.Name, spec, twin));
        }

        if (missing.Find(spec => spec.Build is not null) is { } unbuilt)
            return new StackChangeOutcome.Rejected(
                $"Stack '{from}' has not run an image for service '{unbuilt.Name}'. Deploy that service there first."
            );
        string[] notes = missing is []
            ? []
            :
            [
                $"Stack {from} has not run {string.Join(", ", missing.Select(spec => spec.Name))}, so the image is the one in the files.",
            ];
        return new ImagePromotion(images, dangers, new("images_from", notes));
    }

    public StackSpec Apply(StackSpec stack) =>
        stack with
        {
            Services =
            [
                .. stack.Services.Select(spec =>
                    Images.TryGetValue(spec.Name, out var promoted) ? spec.CopyImageFrom(promoted) : spec
                ),
            ],
        };

    private static bool IsUpdating(Snapshot state, Service service) =>
        service.Rollout is not null
        && state
            .GetTasks(service.Id)
            .Any(task => task.IsLive && (task.Revision != service.Revision || !task.IsInService));

    // Naming the image that a service runs already in another way would restart it for nothing.
    private static ServiceSpec Select(
        Snapshot state,
        string stack,
        ServiceSpec spec,
        Service twin,
        ServiceRevision promoted
    )
    {
        var own = spec.Build is null ? state.FindService(stack, spec.Name) : null;
        if (
            own is { IsRemoved: false }
            && state.FindRevision(own.Id, own.Revision)?.ImageIdentity == promoted.ImageIdentity
        )
            return own.Spec;

        return Copy(spec, twin, promoted);
    }

    // A migration has the image of its service.
    private static Service? FindTwin(Snapshot state, string from, ServiceSpec spec) =>
        state.FindService(from, PreDeployJob.FindServiceName(spec) ?? spec.Name) is { IsRemoved: false } twin
            ? twin
            : null;

    private static ServiceSpec Copy(ServiceSpec spec, Service twin, ServiceRevision running)
    {
        var (identity, other) = (running.ImageIdentity!, twin.Spec);

        // An image that is only built is named after its stack.
        var image = ImageReferenceParser.IsId(identity)
            ? new ResolvedImage(
                other.Build is { IsOnlySource: true } ? spec.Container.Image : other.Container.Image,
                UploadId: identity
            )
            : new ResolvedImage(
                other.Container.Image,
                ImageReferenceParser.HasDigest(other.Container.Image) ? null : ImageReferenceParser.GetDigest(identity)
            );
        return spec with
        {
            Container = spec.Container.WithImage(image),
            ImageByName = false,
            Build = spec.Build is null ? null : spec.Build with { InputHash = other.Build?.InputHash },
            Placement = spec.Placement with { Platform = spec.Placement.Platform ?? other.Placement.Platform },
        };
    }

    private static IEnumerable<SuspectedDanger> CompareBuilds(string stack, ServiceSpec spec, Service twin)
    {
        if (PreDeployJob.Matches(spec) || spec.Build is not { } own || twin.FileSpec.Build is not { } other)
            yield break;
        var names = own
            .Args.Keys.Union(other.Args.Keys)
            .Where(name => own.Args.GetValueOrDefault(name) != other.Args.GetValueOrDefault(name))
            .Order(StringComparer.Ordinal);
        var differing = string.Join(", ", own.Target == other.Target ? names : names.Append("target"));
        if (differing != "")
            yield return new(
                Danger.BuildArguments,
                $"{stack}_{spec.Name}",
                $"The image of {twin.FullName} was built with another {differing} than {stack}_{spec.Name} has. Pass such values in 'environment', or build for each stack."
            )
            {
                CopyId = differing,
            };
    }
}
