using Gantry.Model.Images;
using Gantry.Model.Services;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Dispatch;

/// <summary>
/// Images that every node keeps, whether it runs them now or not: a rollback or a moved task must not wait for a
/// registry. Pure.
/// </summary>
/// <param name="Spare">Those of <paramref name="All"/> that neither the current nor the previous version of a service needs.</param>
internal sealed record RetainedImages(IReadOnlyList<string> All, IReadOnlyList<string> Spare)
{
    public static readonly RetainedImages None = new([], []);

    /// <summary>Returns the images of a stack's services, in all their revisions.</summary>
    public static IEnumerable<ImageUse> ListUses(Snapshot state, string stack)
    {
        HashSet<ImageUse> uses = [];
        foreach (var service in state.GetServices(stack))
        {
            foreach (var revision in state.GetRevisions(service.Id))
            {
                string?[] images =
                [
                    .. revision.Container.GetImages(),
                    revision.ImageIdentity,
                    FindTag(service, revision),
                ];
                uses.UnionWith(
                    images.OfType<string>().Select(image => new ImageUse(image, IsRecent(service, revision)))
                );
            }
        }

        return uses;
    }

    public RetainedImages Update(IEnumerable<ImageUse> uses)
    {
        var distinct = uses.ToHashSet();
        var all = distinct.Select(use => use.Image).Distinct().Order(StringComparer.Ordinal).ToList();
        var spare = all.FindAll(image => !distinct.Contains(new ImageUse(image, IsRecent: true)));
        return new RetainedImages(all.ReuseIfEqual(All), spare.ReuseIfEqual(Spare));
    }

    // With these, a node knows which of its tags a stack still needs.
    private static string? FindTag(Service service, ServiceRevision revision) =>
        revision.ImageIdentity is { } image
        && (ImageReferenceParser.IsId(image) || ClusterRegistry.Contains(image))
        && ImageReferenceParser.GetIdOrDigest(image) is { } id
            ? KeptImageName.Format(new ImageOwner(service.Stack, service.Name), id)
            : null;

    private static bool IsRecent(Service service, ServiceRevision revision) =>
        service.Revision - revision.Number is 0 or 1 || revision.Number == service.Rollout?.FromRevision;
}

/// <param name="IsRecent">Whether it is that of a service's current or previous version.</param>
internal readonly record struct ImageUse(string Image, bool IsRecent);
