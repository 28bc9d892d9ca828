namespace Gantry.Model.Api;

/// <summary>The result of <c>POST /v1/rebalance</c>.</summary>
/// <param name="Items">All moves in progress.</param>
/// <param name="Warnings">Imbalances that only a volume move can correct.</param>
public sealed record RebalanceResponse(
    IReadOnlyList<RebalanceMove> Items,
    string Revision,
    IReadOnlyList<string>? Warnings = null
);
