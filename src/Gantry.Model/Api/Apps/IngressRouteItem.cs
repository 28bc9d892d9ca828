using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Ingress;
using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>A host and path that a service answers.</summary>
/// <param name="Route">For example <c>app.example.com/api</c>; <c>*/</c> is every host and path.</param>
/// <param name="Service">Full name.</param>
/// <param name="IsPaused">Requests wait.</param>
/// <param name="Options">As in the file.</param>
/// <param name="Backends">Addresses and ports of the tasks that are ready.</param>
public sealed record IngressRouteItem(
    string Route,
    string Service,
    bool IsPaused,
    IngressRoute Options,
    IReadOnlyList<string> Backends
)
{
    /// <summary>The stack of the service; null from an older server.</summary>
    public string? Stack { get; init; }

    /// <summary>The requests to the service through the ingress in the last minute; null if they are not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RequestPoint? Requests { get; init; }

    /// <summary>Those of its service.</summary>
    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Its service has no compose file, so the API can change the route.</summary>
    public bool IsStandalone { get; init; }
}
