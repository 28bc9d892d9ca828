using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Dangers;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>
/// The deployed services that a deploy does not cover: those of other profiles, and those that it does not select. They
/// enter the new revision as they are, with their resolved mounts, images and secrets. Pure. See decision 0076.
/// </summary>
internal sealed class KeptServices(DeclaredStack deployed, StackSpec covered, bool isPartial)
{
    private List<ServiceSpec> Specs =>
        field ??= [
            .. deployed
                .Services.Select(service => service.FileSpec)
                .Where(IsKept)
                .OrderBy(spec => spec.Name, StringComparer.Ordinal),
        ];

    public IReadOnlyList<string> Names => Specs.ConvertAll(spec => spec.Name);

    /// <summary>Returns the whole stack: the covered services and the kept ones, with their networks and volumes.</summary>
    public StackSpec Merge() => Specs is [] ? covered : Add(deployed.State, covered, Specs);

    /// <summary>Adds deployed services to a stack, with their networks and volumes.</summary>
    public static StackSpec Add(Snapshot state, StackSpec stack, IReadOnlyList<ServiceSpec> specs)
    {
        // A service that was rolled back may use what only an earlier revision declares.
        var revisions = state.GetRevisions(stack.Name).Reverse().ToList();
        var networks = revisions
            .SelectMany(revision => revision.Networks)
            .Concat(state.Networks.Where(network => network.Stack == stack.Name).Select(network => network.Spec))
            .IntersectBy(specs.SelectMany(spec => spec.Container.Networks).Select(n => n.Network), n => n.Name);
        var volumes = revisions
            .SelectMany(revision => revision.Volumes)
            .IntersectBy(specs.SelectMany(spec => spec.Container.GetVolumeNames()), volume => volume.Name);
        return stack with
        {
            Services = Union(stack.Services, specs, spec => spec.Name),
            Networks = Union(stack.Networks, networks, network => network.Name),
            Volumes = Union(stack.Volumes, volumes, volume => volume.Name),
        };
    }

    /// <returns>Why the selected services cannot be deployed alone; null if they can.</returns>
    public string? FindProblem()
    {
        if (!isPartial)
            return null;
        return (
            from spec in covered.Services
            from dependency in spec.DependsOn
            where dependency.Required && !IsCovered(dependency.Service) && deployed.Find(dependency.Service) is null
            select $"Service '{spec.Name}' depends on '{dependency.Service}', which is not deployed. Deploy without --no-deps."
        ).FirstOrDefault();
    }

    /// <summary>Names the services of other profiles, whose changes the user may expect to take effect.</summary>
    public WarningGroup Describe() =>
        new(
            "kept_services",
            isPartial || Specs is []
                ? []
                :
                [
                    $"These services stay as they are, because their profile is not active: {string.Join(", ", Names)}. To update one, add its --profile. To remove one: gantry service rm {covered.Name}_{Names[0]}",
                ]
        );

    private static List<T> Union<T>(IEnumerable<T> first, IEnumerable<T> second, Func<T, string> getName) =>
        [.. first.UnionBy(second, getName).OrderBy(getName, StringComparer.Ordinal)];

    private bool IsCovered(string name) => covered.Services.Any(spec => spec.Name == name);

    private bool IsKept(ServiceSpec spec)
    {
        var (owner, omitted) = (PreDeployJob.FindServiceName(spec) ?? spec.Name, covered.OmittedServices ?? []);
        return (omitted.Contains(spec.Name) || omitted.Contains(owner) || (isPartial && !IsCovered(owner)))
            && !IsCovered(spec.Name);
    }
}
