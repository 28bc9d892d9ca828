namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/services/{service}/runs/cancel</c>.</summary>
/// <param name="Run">Number of the run; null for all that have not finished.</param>
public sealed record CancelJobRunsRequest(int? Run = null);
