using System.Text.Json.Serialization;
using Gantry.Model.Conditions;
using Gantry.Model.Json;

namespace Gantry.Model.Notifications;

/// <summary>A problem that someone should know about. It never contains a secret or the output of a container.</summary>
/// <param name="Kind">One of <see cref="ConditionType"/>, or <c>test</c>.</param>
/// <param name="Subject">The name of a node, a stack or a certificate, or the full name of a service.</param>
/// <param name="Title">One short sentence.</param>
/// <param name="Reason">The cause, as <c>gantry explain</c> gives it.</param>
/// <param name="Fix">What to do next, usually with a command.</param>
public sealed record Alert(
    string Kind,
    string Subject,
    string Title,
    [property: Masked(QuotesContainer = true)] string Reason,
    string Fix
)
{
    /// <summary>The stacks that it affects.</summary>
    public IReadOnlyList<string> Stacks
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The commit or the revision that has the problem. Another one is reported although the problem is not over.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Occurrence { get; init; }

    /// <summary>Identifies the problem for as long as it lasts.</summary>
    public string GetKey() => $"{Kind} {Subject}";
}
