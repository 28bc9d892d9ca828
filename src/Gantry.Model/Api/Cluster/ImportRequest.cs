using Gantry.Model.Importing;
using Gantry.Model.Stacks;

namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/imports</c> and <c>POST /v1/imports/undo</c>.</summary>
/// <param name="Node">A manager of the Swarm, or the machine that runs the Compose projects.</param>
/// <param name="Stacks">Stacks or projects. Null or empty selects all.</param>
/// <param name="Fingerprint">From a dry run. The import is refused if its plan has changed since.</param>
public sealed record ImportRequest(
    ImportSource Source,
    string Node,
    IReadOnlyList<string>? Stacks = null,
    string? Fingerprint = null
);

/// <summary>What an import or its undo does.</summary>
/// <param name="Groups">They are taken over one after the other.</param>
/// <param name="Batch">The operations that carry it out. Null for a dry run.</param>
public sealed record ImportPlan(IReadOnlyList<ImportPlanGroup> Groups, string Fingerprint, int? Batch = null);

/// <summary>Stacks that are taken over together.</summary>
/// <param name="Steps">What happens, one sentence each.</param>
/// <param name="Warnings">What cannot be carried over, or changes.</param>
/// <param name="Problems">Why the import is refused. Empty if it is possible.</param>
public sealed record ImportPlanGroup(
    IReadOnlyList<ImportPlanStack> Stacks,
    IReadOnlyList<string> Steps,
    IReadOnlyList<string> Warnings,
    IReadOnlyList<string> Problems
);

/// <summary>The generated files of one stack. They contain its environment variables, but no secret of Docker.</summary>
public sealed record ImportPlanStack(string Name, Bundle Bundle);
