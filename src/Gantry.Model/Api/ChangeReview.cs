using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>What a change would do, for a person who must decide. The response to a dry run that prefers it.</summary>
/// <param name="Effects">Whole sentences, the most serious first. They name no command or option.</param>
public sealed record ChangeReview(ChangeRisk Risk, IReadOnlyList<string> Effects)
{
    /// <summary>The value of the header <c>Prefer</c> that asks for it.</summary>
    public const string Preference = "return=review";

    /// <summary>For <see cref="ChangeRisk.Loss"/>: the name of what is lost. Otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Subject { get; init; }

    /// <summary>The plan, if the change is one of a stack or a service. Otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StackChangeResponse? Change { get; init; }

    /// <summary>The dangers that the change must accept.</summary>
    public IReadOnlyList<Danger> Dangers
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The value for <c>If-Match</c> that refuses the change once this review is outdated; null if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Tag { get; init; }

    /// <summary>Another request that the user may prefer to this one; null if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NextAction? Alternative { get; init; }

    public static ChangeReview Harmless(params IEnumerable<string?> effects) => Create(ChangeRisk.None, effects);

    public static ChangeReview Disruptive(params IEnumerable<string?> effects) =>
        Create(ChangeRisk.Disruption, effects);

    /// <param name="subject">The name of what is lost.</param>
    public static ChangeReview Destructive(string subject, params IEnumerable<string?> effects) =>
        Create(ChangeRisk.Loss, effects) with
        {
            Subject = subject,
        };

    private static ChangeReview Create(ChangeRisk risk, IEnumerable<string?> effects) =>
        new(risk, [.. effects.OfType<string>()]);
}

/// <summary>What a change can cost, which decides how a client asks.</summary>
[JsonConverter(typeof(TolerantEnumConverter<ChangeRisk>))]
public enum ChangeRisk
{
    Unrecognized = -1,

    /// <summary>It needs no question.</summary>
    None,

    /// <summary>It changes what runs or who has access, and can be undone.</summary>
    Disruption,

    /// <summary>It deletes something that cannot be made again.</summary>
    Loss,
}
