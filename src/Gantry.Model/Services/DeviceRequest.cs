using System.Collections.ObjectModel;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>Devices that are selected by a driver of the engine.</summary>
/// <param name="Capabilities">All of these are required, for example <c>gpu</c>, <c>compute</c>.</param>
public sealed record DeviceRequest(IReadOnlyList<string> Capabilities)
{
    /// <summary>Null: any driver that has the capabilities.</summary>
    public string? Driver { get; init; }

    /// <summary>-1 means all; 0 when <see cref="Ids"/> lists them.</summary>
    public int Count { get; init; }

    public IReadOnlyList<string> Ids
    {
        get;
        init => field = value ?? [];
    } = [];

    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Options
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;
}
