using System.Text.Json.Serialization;
using Gantry.Model.Stacks;

namespace Gantry.Model.Api;

/// <summary>
/// Body of <c>POST /v1/services/{id}/update</c>: overrides until the next deploy. Null leaves a setting unchanged.
/// </summary>
/// <param name="Force">Replace the containers even if nothing changed.</param>
/// <param name="RegistryLogins">
/// Stored by the cluster, like those sent with a deploy. Omitted when null: older servers do not know it.
/// </param>
public sealed record ServiceUpdateRequest(
    string? Image = null,
    int? Replicas = null,
    IReadOnlyDictionary<string, string>? EnvAdd = null,
    IReadOnlyList<string>? EnvRemove = null,
    bool Force = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        IReadOnlyList<RegistryLogin>? RegistryLogins = null
);
