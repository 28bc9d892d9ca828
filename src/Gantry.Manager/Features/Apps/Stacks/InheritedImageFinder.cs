using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Finds the deployed spec whose resolved image a service keeps if a deploy brings no other. Pure.</summary>
internal static class InheritedImageFinder
{
    /// <param name="image">The name of the image in the new files.</param>
    /// <returns>A spec with that image name, or null.</returns>
    public static ServiceSpec? Find(Snapshot state, string stack, string service, string image, StackOrigin origin)
    {
        var own = FindOwnSpec(state, stack, service, origin);
        if (own?.Container.Image == image)
            return own;

        // The nodes may not have an upload under its name, so a service that starts to use the name shares the upload.
        var other = state
            .FindNewestRevision(stack)
            ?.Services.FirstOrDefault(spec =>
                ImageReferenceParser.AreSame(spec.Container.Image, image) && spec.Container.BuiltImage is not null
            );
        return other is null ? null : other with { Build = null };
    }

    /// <summary>Returns the last version of the service that has not failed, whatever its image.</summary>
    public static ServiceSpec? FindOwnSpec(Snapshot state, string stack, string name, StackOrigin origin)
    {
        // A generated file describes the service as it runs.
        var service = state.FindService(stack, name);
        if (origin.IsGenerated && service is { Overrides.ImageDigest: not null } or { Rollback: not null })
            return service.Spec;

        // A service that was removed from the files but not pruned is missing from the revision.
        var deployed = state.FindNewestRevision(stack)?.Services.FirstOrDefault(spec => spec.Name == name);
        return deployed is null
            ? service?.FileSpec
            : FailedReleaseQueries.FindSurvivingSpec(state, state.FindStack(stack)!, deployed);
    }
}
