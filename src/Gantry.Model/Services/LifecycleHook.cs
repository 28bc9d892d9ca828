using System.Collections.ObjectModel;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>
/// A command that runs in a container after it has started, or before it is stopped (compose: <c>post_start</c>,
/// <c>pre_stop</c>).
/// </summary>
public sealed record LifecycleHook([property: Masked(MaskRule.UnlessLiteral)] IReadOnlyList<string> Command)
{
    /// <summary>Null: the container's own, as with the others.</summary>
    [Masked(MaskRule.Message)]
    public string? User { get; init; }

    [Masked(MaskRule.Message)]
    public string? WorkingDir { get; init; }

    public bool Privileged { get; init; }

    /// <summary>In addition to the container's environment.</summary>
    [Masked(MaskRule.Always)]
    public IReadOnlyDictionary<string, string> Environment
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;
}
