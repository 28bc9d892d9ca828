namespace Gantry.Model.Api;

/// <summary>
/// Body of <c>POST /v1/rebalance</c>: how many tasks may move at once, including those already moving.
/// </summary>
/// <param name="Moves">1 to 100.</param>
/// <param name="PerService">1 to 100.</param>
public sealed record RebalanceRequest(
    int Moves = RebalanceRequest.DefaultMoves,
    int PerService = RebalanceRequest.DefaultPerService
)
{
    public const int DefaultMoves = 5;
    public const int DefaultPerService = 1;
}
