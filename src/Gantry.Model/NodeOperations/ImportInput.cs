using Gantry.Model.Importing;

namespace Gantry.Model.NodeOperations;

/// <summary>The stacks that an import takes over together.</summary>
/// <param name="Fingerprint">Of the plan that the user has agreed to.</param>
public sealed record ImportInput(ImportSource Source, IReadOnlyList<string> Stacks, string Fingerprint);
