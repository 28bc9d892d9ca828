using System.Diagnostics.CodeAnalysis;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Wire;

namespace Gantry.Orchestration.Queries;

/// <summary>Tells which services a stack revision has only carried over. See decision 0076.</summary>
internal static class KeptServiceQueries
{
    /// <summary>Whether applying the revision must not touch the service, so that it also keeps changes made by hand.</summary>
    public static bool LeavesAlone(this StackRevision revision, [NotNullWhen(true)] Service? service) =>
        revision.RollbackTo is null
        && service is { IsRemoved: false }
        && (revision.IsAmendment || revision.KeptServices?.Contains(service.Name) is true)
        && revision.Services.Any(spec =>
            spec.Name == service.Name && CanonicalJson.ComputeHash(spec) == CanonicalJson.ComputeHash(service.FileSpec)
        );
}
