namespace Gantry.Model.Api;

/// <summary>An entry of the HTTP service discovery of Prometheus.</summary>
/// <param name="Targets">Each as <c>HOST:PORT</c>.</param>
public sealed record PrometheusTargetGroup(IReadOnlyList<string> Targets, IReadOnlyDictionary<string, string> Labels);
