using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary>Decides which services a deploy must build, so that what runs is the code in the folder. Pure.</summary>
/// <param name="hashes">The hash of the current sources, for each service that has <c>build</c>.</param>
internal sealed class BuildPlanner(
    StackSpec stack,
    IReadOnlyList<DeployedBuild> deployed,
    IReadOnlyDictionary<string, string> hashes
)
{
    private IEnumerable<ServiceSpec> Services => stack.Services.Where(service => hashes.ContainsKey(service.Name));

    /// <summary>The services that run what Gantry builds, and not an image from a registry.</summary>
    public List<ServiceSpec> ListBuilt() =>
        WithSameImage(Services.Where(service => MustBeBuilt(service) || Find(service) is not null));

    public List<ServiceSpec> ListChanged() => WithSameImage(ListBuilt().Where(HasChanged));

    /// <summary>Says where the sources in the folder may not be what runs.</summary>
    public List<string> ListNotes()
    {
        var built = ListBuilt();
        var pulled = Format(Services.Except(built));
        var unknown = Format(built.Except(ListChanged()).Where(service => Find(service)!.InputHash is null));
        List<string> notes = [];
        if (pulled != "")
            notes.Add(
                $"Using `image`, not `build`, for {pulled}. To run the code in this folder instead, add --build."
            );
        if (unknown != "")
            notes.Add(
                $"Keeping the image of {unknown}, whose sources were not recorded. If you have edited them since its deploy, add --build. Later edits are built."
            );
        return notes;
    }

    private static bool MustBeBuilt(ServiceSpec service) =>
        service.Build!.IsOnlySource || service.Container.PullPolicy == PullPolicy.Build;

    private static string Format(IEnumerable<ServiceSpec> services) =>
        string.Join(", ", services.Where(service => !PreDeployJob.Matches(service)).Select(service => service.Name));

    private DeployedBuild? Find(ServiceSpec service) => deployed.FirstOrDefault(build => build.Service == service.Name);

    private bool HasChanged(ServiceSpec service) =>
        Find(service) is not { } last
        || last.Image != service.Container.Image
        || (last.InputHash is not null && last.InputHash != hashes[service.Name]);

    // A service and its migration must run the very same image.
    private List<ServiceSpec> WithSameImage(IEnumerable<ServiceSpec> some)
    {
        var images = some.Select(service => ImageReferenceParser.ToFamiliarName(service.Container.Image)).ToHashSet();
        return
        [
            .. Services.Where(service => images.Contains(ImageReferenceParser.ToFamiliarName(service.Container.Image))),
        ];
    }
}
