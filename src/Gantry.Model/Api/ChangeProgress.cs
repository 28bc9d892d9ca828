using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>How far a change has come that goes on after its response.</summary>
/// <param name="Summary">One sentence: what happens now, or how it has ended.</param>
public sealed record ChangeProgress(ChangeProgressState State, string Summary)
{
    /// <summary>The response header of such a change. It has the paths to read, separated by commas.</summary>
    public const string Header = "Gantry-Progress";

    /// <summary>Why it has failed, or what it waits for.</summary>
    public IReadOnlyList<string> Problems
    {
        get;
        init => field = value ?? [];
    } = [];

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NextStep? NextStep { get; init; }

    /// <summary>The page of the web UI that has the details, such as <c>deployments/ID</c>; null if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Page { get; init; }
}

[JsonConverter(typeof(TolerantEnumConverter<ChangeProgressState>))]
public enum ChangeProgressState
{
    Unrecognized = -1,
    Running,
    Succeeded,
    Failed,
}
